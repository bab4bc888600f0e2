package io.synap.server.simulation.network;

import io.netty.channel.ChannelOutboundBuffer;
import io.netty.channel.ChannelPromise;
import io.netty.channel.ServerChannel;
import java.net.BindException;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.ArrayDeque;
import java.util.Deque;
import org.jspecify.annotations.Nullable;

/** A listening Netty channel on the simulated network. Confined to its event loop; the kernel fills its backlog. */
final class SimulatedServerChannel extends SimulatedChannel implements ServerChannel {
    private final Deque<TcpEndpoint> backlog = new ArrayDeque<>();
    private @Nullable InetSocketAddress address;
    private Runnable unbind = () -> {};

    SimulatedServerChannel(SimulatedTransport transport) {
        super(transport, null);
    }

    @Override
    protected void doBind(SocketAddress localAddress) throws BindException {
        InetSocketAddress requested = (InetSocketAddress) localAddress;
        TcpStack stack = transport.network.attach(process);
        int port = requested.getPort() == 0 ? stack.nextEphemeralPort() : requested.getPort();
        unbind = stack.listen(process, port, endpoint -> {
            backlog.add(endpoint);
            markReady();
        });
        address = new InetSocketAddress(requested.getAddress(), port);
    }

    @Override
    void handleIo() {
        while (readPending && hasInput()) {
            readPending = false;
            pipeline().fireChannelRead(new SimulatedSocketChannel(transport, this, backlog.remove()));
            pipeline().fireChannelReadComplete();
        }
    }

    @Override
    boolean hasInput() {
        return !backlog.isEmpty();
    }

    @Override
    void closeSocket() {
        unbind.run();
        backlog.forEach(TcpEndpoint::abort);
        backlog.clear();
    }

    @Override
    public boolean isActive() {
        return isOpen() && address != null;
    }

    @Override
    protected @Nullable SocketAddress localAddress0() {
        return address;
    }

    @Override
    protected @Nullable SocketAddress remoteAddress0() {
        return null;
    }

    @Override
    protected void doWrite(ChannelOutboundBuffer output) {
        throw new UnsupportedOperationException("a listening channel cannot write");
    }

    @Override
    protected AbstractUnsafe newUnsafe() {
        return new AbstractUnsafe() {
            @Override
            public void connect(SocketAddress remote, SocketAddress local, ChannelPromise promise) {
                safeSetFailure(promise, new UnsupportedOperationException("a listening channel cannot connect"));
            }
        };
    }
}
