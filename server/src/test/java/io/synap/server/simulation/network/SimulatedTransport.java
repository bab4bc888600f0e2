package io.synap.server.simulation.network;

import io.netty.bootstrap.Bootstrap;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFactory;
import io.netty.channel.ChannelId;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.IoEventLoop;
import io.netty.channel.IoHandlerFactory;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.ServerChannel;
import io.netty.channel.socket.DatagramChannel;
import io.netty.channel.socket.InternetProtocolFamily;
import io.synap.server.simulation.runtime.SimulatedProcess;
import io.vertx.core.impl.transports.TransportInternal;
import io.vertx.core.net.TcpConfig;
import io.vertx.core.transport.Transport;
import java.util.HexFormat;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadFactory;

/** Gives Vert.x event loops and TCP channels on the simulated network. Confined to the simulator's carrier thread. */
final class SimulatedTransport implements io.vertx.core.spi.transport.Transport {
    /** Netty's own IDs contain a static counter, and would change the order of hashed channels from run to run. */
    private record SequentialId(int number) implements ChannelId {
        @Override
        public String asShortText() {
            return HexFormat.of().toHexDigits(number);
        }

        @Override
        public String asLongText() {
            return asShortText();
        }

        @Override
        public int compareTo(ChannelId other) {
            return asLongText().compareTo(other.asLongText());
        }
    }

    final SimulatedNetwork network;
    private int channels;

    SimulatedTransport(SimulatedNetwork network) {
        this.network = network;
    }

    Transport asPublicTransport() {
        return new TransportInternal("simulated", true, null, this);
    }

    ChannelId nextChannelId() {
        return new SequentialId(++channels);
    }

    @Override
    public IoHandlerFactory ioHandlerFactory() {
        return _ -> new SimulatedEventLoop.Poller();
    }

    @Override
    public EventLoopGroup eventLoopGroup(int type, int threads, ThreadFactory threadFactory, int ioRatio) {
        network.attach(SimulatedProcess.current());
        return new MultiThreadIoEventLoopGroup(threads, threadFactory, ioHandlerFactory()) {
            @Override
            protected IoEventLoop newChild(Executor executor, IoHandlerFactory pollers, Object... arguments) {
                return new SimulatedEventLoop(this, executor, pollers);
            }
        };
    }

    @Override
    public ChannelFactory<? extends Channel> channelFactory(boolean domainSocket) {
        return () -> new SimulatedSocketChannel(this, null, null);
    }

    @Override
    public ChannelFactory<? extends ServerChannel> serverChannelFactory(boolean domainSocket) {
        return () -> new SimulatedServerChannel(this);
    }

    @Override
    public void configure(TcpConfig config, boolean domainSocket, Bootstrap bootstrap) {
        io.vertx.core.spi.transport.Transport.super.configure(config, domainSocket, bootstrap);
        bootstrap.option(SimulatedSocketChannel.TIMEOUTS, TcpTimeouts.of(config));
    }

    @Override
    public void configure(TcpConfig config, boolean domainSocket, ServerBootstrap bootstrap) {
        io.vertx.core.spi.transport.Transport.super.configure(config, domainSocket, bootstrap);
        bootstrap.childOption(SimulatedSocketChannel.TIMEOUTS, TcpTimeouts.of(config));
    }

    @Override
    public boolean supportFileRegion() {
        return false;
    }

    @Override
    @SuppressWarnings("deprecation") // Vert.x declares the parameter's type.
    public DatagramChannel datagramChannel(InternetProtocolFamily family) {
        return datagramChannelFactory().newChannel();
    }

    @Override
    public ChannelFactory<? extends DatagramChannel> datagramChannelFactory() {
        return () -> {
            throw new UnsupportedOperationException("UDP is not simulated");
        };
    }
}
