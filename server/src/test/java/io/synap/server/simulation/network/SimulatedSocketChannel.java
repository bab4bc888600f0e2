package io.synap.server.simulation.network;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelOption;
import io.netty.channel.ChannelOutboundBuffer;
import io.netty.channel.ChannelPromise;
import io.netty.channel.ConnectTimeoutException;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.netty.channel.socket.ChannelInputShutdownReadComplete;
import io.netty.channel.socket.DuplexChannel;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.SocketException;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A Netty channel on a simulated TCP connection. Confined to its event loop. As with epoll, a FIN or a reset makes it
 * read the remaining input even while auto-read is off.
 */
final class SimulatedSocketChannel extends SimulatedChannel implements DuplexChannel {
    static final ChannelOption<TcpTimeouts> TIMEOUTS = ChannelOption.valueOf(TcpTimeouts.class, "TIMEOUTS");

    private static final int READ_BYTES_MAX = 64 * 1024;

    private @Nullable TcpEndpoint endpoint;
    private @Nullable ChannelPromise connectPromise;
    private boolean connected;
    private boolean inputShutdown;
    private boolean awaitsWindow;

    /** The parent and the endpoint are null for a channel that will connect. */
    SimulatedSocketChannel(SimulatedTransport transport, @Nullable Channel parent, @Nullable TcpEndpoint accepted) {
        super(transport, parent);
        endpoint = accepted;
    }

    @Override
    protected void doRegister(ChannelPromise promise) {
        if (endpoint != null) {
            endpoint.onReady(this::markReady);
            onConnected(endpoint);
        }
        super.doRegister(promise);
    }

    @Override
    void handleIo() {
        TcpEndpoint socket = endpoint;
        if (socket == null) {
            return;
        }
        if (connectPromise != null) {
            finishConnect(socket, connectPromise);
        }
        if (awaitsWindow) {
            awaitsWindow = false;
            ((SocketUnsafe) unsafe()).flush0();
        }
        if (hasInput() && (readPending || socket.isInputEnded())) {
            readInput(socket);
        }
    }

    @Override
    boolean hasInput() {
        return isActive()
                && !inputShutdown
                && endpoint != null
                && (endpoint.readableBytes() > 0 || endpoint.isInputEnded());
    }

    private void finishConnect(TcpEndpoint socket, ChannelPromise promise) {
        try {
            if (socket.finishConnect()) {
                connectPromise = null;
                onConnected(socket);
                promise.trySuccess();
                pipeline().fireChannelActive();
            }
        } catch (ConnectException e) {
            promise.tryFailure(e);
        }
    }

    private void onConnected(TcpEndpoint socket) {
        connected = true;
        socket.setTimeouts(Objects.requireNonNullElse(config().getOption(TIMEOUTS), TcpTimeouts.DEFAULT));
    }

    private void readInput(TcpEndpoint socket) {
        try {
            do {
                ByteBuffer bytes = ByteBuffer.allocate(Math.min(socket.readableBytes(), READ_BYTES_MAX));
                if (socket.read(bytes) < 0) {
                    pipeline().fireChannelReadComplete();
                    onEndOfInput();
                    return;
                }
                readPending = config().isAutoRead();
                pipeline()
                        .fireChannelRead(alloc().directBuffer(bytes.position()).writeBytes(bytes.flip()));
            } while (hasInput() && (config().isAutoRead() || socket.isInputEnded()));
            pipeline().fireChannelReadComplete();
        } catch (SocketException e) {
            pipeline().fireChannelReadComplete();
            pipeline().fireExceptionCaught(e);
            closeNow();
        }
    }

    private void onEndOfInput() {
        inputShutdown = true;
        if (Objects.equals(config().getOption(ChannelOption.ALLOW_HALF_CLOSURE), true)) {
            pipeline().fireUserEventTriggered(ChannelInputShutdownEvent.INSTANCE);
            pipeline().fireUserEventTriggered(ChannelInputShutdownReadComplete.INSTANCE);
        } else {
            closeNow();
        }
    }

    @Override
    protected Object filterOutboundMessage(Object message) {
        if (message instanceof ByteBuf) {
            return message;
        }
        throw new UnsupportedOperationException(
                "unsupported message type: " + message.getClass().getName());
    }

    @Override
    protected void doWrite(ChannelOutboundBuffer output) throws Exception {
        TcpEndpoint socket = Objects.requireNonNull(endpoint);
        while (!output.isEmpty()) {
            // The flushed buffers leave in one segment, as with writev.
            List<ByteBuf> buffers = new ArrayList<>();
            output.forEachFlushedMessage(message -> buffers.add((ByteBuf) message));
            long flushedBytes = 0;
            for (ByteBuf buffer : buffers) {
                flushedBytes += buffer.readableBytes();
            }
            int length = flushedBytes == 0 ? 0 : (int) Math.min(flushedBytes, socket.writableBytes());
            if (length > 0) {
                socket.write(copyPrefix(buffers, length));
            } else if (flushedBytes > 0) {
                awaitsWindow = true;
                return;
            }
            output.removeBytes(length);
        }
    }

    private static byte[] copyPrefix(List<ByteBuf> buffers, int length) {
        byte[] bytes = new byte[length];
        int position = 0;
        for (ByteBuf buffer : buffers) {
            int count = Math.min(buffer.readableBytes(), length - position);
            if (count > 0) {
                buffer.getBytes(buffer.readerIndex(), bytes, position, count);
                position += count;
            }
        }
        return bytes;
    }

    @Override
    void closeSocket() {
        if (connectPromise != null) {
            connectPromise.tryFailure(new ClosedChannelException());
        }
        if (endpoint == null) {
            return;
        }
        if (Objects.equals(config().getOption(ChannelOption.SO_LINGER), 0) && !process.isCrashed()) {
            endpoint.abort();
        } else {
            endpoint.close();
        }
    }

    @Override
    public boolean isActive() {
        return isOpen() && connected;
    }

    @Override
    protected @Nullable SocketAddress localAddress0() {
        return endpoint == null ? null : endpoint.localAddress();
    }

    @Override
    protected @Nullable SocketAddress remoteAddress0() {
        return endpoint == null ? null : endpoint.remoteAddress();
    }

    @Override
    protected void doBind(SocketAddress localAddress) {
        throw new UnsupportedOperationException("a simulated client cannot choose its address");
    }

    @Override
    public boolean isInputShutdown() {
        return inputShutdown || !isActive();
    }

    @Override
    public boolean isOutputShutdown() {
        return !isActive() || (endpoint != null && endpoint.isOutputShutdown());
    }

    @Override
    public boolean isShutdown() {
        return isInputShutdown() && isOutputShutdown();
    }

    @Override
    public ChannelFuture shutdownInput() {
        return shutdownInput(newPromise());
    }

    @Override
    public ChannelFuture shutdownInput(ChannelPromise promise) {
        inputShutdown = true;
        return promise.setSuccess();
    }

    @Override
    public ChannelFuture shutdownOutput() {
        return shutdownOutput(newPromise());
    }

    @Override
    public ChannelFuture shutdownOutput(ChannelPromise promise) {
        SocketUnsafe unsafe = (SocketUnsafe) unsafe();
        if (eventLoop().inEventLoop()) {
            unsafe.shutdownOutput(promise);
        } else {
            eventLoop().execute(() -> unsafe.shutdownOutput(promise));
        }
        return promise;
    }

    @Override
    protected void doShutdownOutput() {
        Objects.requireNonNull(endpoint).shutdownOutput();
    }

    @Override
    public ChannelFuture shutdown() {
        return shutdown(newPromise());
    }

    @Override
    public ChannelFuture shutdown(ChannelPromise promise) {
        inputShutdown = true;
        return shutdownOutput(promise);
    }

    @Override
    protected AbstractUnsafe newUnsafe() {
        return new SocketUnsafe();
    }

    private final class SocketUnsafe extends AbstractUnsafe {
        @Override
        public void connect(SocketAddress remote, SocketAddress local, ChannelPromise promise) {
            if (promise.isDone() || !isOpen()) {
                promise.tryFailure(new ClosedChannelException());
                return;
            }
            InetSocketAddress target = (InetSocketAddress) remote;
            endpoint =
                    transport.network.startConnect(process, target.getAddress().getHostAddress(), target.getPort());
            endpoint.onReady(SimulatedSocketChannel.this::markReady);
            connectPromise = promise;
            markReady();
            int millis = config().getConnectTimeoutMillis();
            if (millis > 0) {
                Runnable expire = () -> promise.tryFailure(
                        new ConnectTimeoutException("connection timed out after " + millis + " ms: " + remote));
                var timer = eventLoop().schedule(expire, millis, TimeUnit.MILLISECONDS);
                var _ = promise.addListener(_ -> timer.cancel(false));
            }
            var _ = promise.addListener(result -> {
                if (!result.isSuccess()) {
                    closeNow();
                }
            });
        }

        @Override
        protected void flush0() {
            if (!awaitsWindow) {
                super.flush0();
            }
        }
    }
}
