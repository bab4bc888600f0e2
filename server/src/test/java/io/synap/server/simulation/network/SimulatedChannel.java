package io.synap.server.simulation.network;

import io.netty.channel.AbstractChannel;
import io.netty.channel.Channel;
import io.netty.channel.ChannelConfig;
import io.netty.channel.ChannelMetadata;
import io.netty.channel.ChannelOption;
import io.netty.channel.ChannelPromise;
import io.netty.channel.DefaultChannelConfig;
import io.netty.channel.EventLoop;
import io.synap.server.simulation.runtime.SimulatedProcess;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The registration and options of a simulated Netty channel. Confined to its event loop, except {@link #markReady}. */
abstract class SimulatedChannel extends AbstractChannel {
    private static final ChannelMetadata METADATA = new ChannelMetadata(false, 16);

    final SimulatedTransport transport;
    final SimulatedProcess process = SimulatedProcess.current();

    /** Whether the pipeline has asked for input. */
    boolean readPending;

    private final ChannelConfig config = new Config();
    private SimulatedEventLoop.@Nullable Poller poller;
    private boolean open = true;

    SimulatedChannel(SimulatedTransport transport, @Nullable Channel parent) {
        super(parent, transport.nextChannelId());
        this.transport = transport;
    }

    /** Does the I/O that is possible now, which may be none. */
    abstract void handleIo();

    abstract boolean hasInput();

    abstract void closeSocket();

    /** Makes the event loop call {@link #handleIo}. */
    final void markReady() {
        if (poller != null && open) {
            poller.markReady(this);
        }
    }

    /** Closes the channel without passing through the pipeline's outbound handlers. */
    final void closeNow() {
        unsafe().close(unsafe().voidPromise());
    }

    @Override
    public final ChannelConfig config() {
        return config;
    }

    @Override
    public final ChannelMetadata metadata() {
        return METADATA;
    }

    @Override
    public final boolean isOpen() {
        return open;
    }

    @Override
    protected final boolean isCompatible(EventLoop loop) {
        return loop instanceof SimulatedEventLoop;
    }

    @Override
    protected void doRegister(ChannelPromise promise) {
        poller = ((SimulatedEventLoop) eventLoop()).poller();
        poller.add(this);
        markReady();
        var _ = promise.setSuccess();
    }

    @Override
    protected final void doDeregister() {
        if (poller != null) {
            poller.remove(this);
            poller = null;
        }
    }

    @Override
    protected final void doBeginRead() {
        readPending = true;
        if (hasInput()) {
            markReady();
        }
    }

    @Override
    protected final void doDisconnect() {
        doClose();
    }

    @Override
    protected final void doClose() {
        open = false;
        closeSocket();
    }

    /** Accepts every socket option, including those that the model ignores. */
    private final class Config extends DefaultChannelConfig {
        private final Map<String, Object> socketOptions = new HashMap<>();

        Config() {
            super(SimulatedChannel.this);
        }

        @Override
        public <T> boolean setOption(ChannelOption<T> option, T value) {
            if (!super.setOption(option, value)) {
                socketOptions.put(option.name(), value);
            }
            return true;
        }

        @Override
        @SuppressWarnings("unchecked") // setOption stores a value of the option's type.
        public <T> T getOption(ChannelOption<T> option) {
            T value = (T) socketOptions.get(option.name());
            return value == null ? super.getOption(option) : value;
        }

        @Override
        protected void autoReadCleared() {
            readPending = false;
        }
    }
}
