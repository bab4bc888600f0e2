package io.synap.server.simulation.network;

import io.synap.server.simulation.runtime.Event;
import io.synap.server.simulation.runtime.SimulatedProcess;
import io.synap.server.simulation.runtime.Simulator;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.SocketException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * One end of a TCP connection, as the Linux kernel keeps it. Confined to the simulator's carrier thread. No method
 * blocks, and the endpoint keeps working while its process is paused.
 *
 * <p>A segment stays in the sender's queue until it arrives, so a connection needs one timer for each direction. If the
 * peer is unreachable at that time, the timer backs off exponentially. Connections therefore resume at different times
 * after a partition, and data can arrive long after the application has closed its socket.
 *
 * <p>Acknowledgements of data and congestion control are not modelled. A read opens the sender's window at once, and a
 * one-way partition does not stop data in the other direction. Handshakes and keep-alive probes need both directions.
 *
 * <pre>
 * CLOSED -> CONNECTING       a SYN is sent, or reaches a listener
 * CONNECTING -> ESTABLISHED  the handshake ends
 * ESTABLISHED -> ORPHANED    the application closes the socket or crashes
 * ORPHANED -> CLOSED         the data and the FIN have arrived
 * any -> CLOSED              a reset, a timeout or a power cut
 * </pre>
 */
final class TcpEndpoint {
    private static final long RTO_MIN_NANOS = TimeUnit.MILLISECONDS.toNanos(200);
    private static final long RTO_HANDSHAKE_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final long RTO_MAX_NANOS = TimeUnit.SECONDS.toNanos(120);

    // These limits follow from the defaults of tcp_syn_retries, tcp_retries2 and tcp_orphan_retries.
    private static final long HANDSHAKE_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(127);
    private static final long DATA_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(924);
    private static final long ORPHAN_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(102);

    /** One write in this many arrives in two parts. */
    private static final int SPLIT_ODDS = 32;

    private static final String RESET = "Connection reset";
    private static final String TIMED_OUT = "Connection timed out";
    private static final String SOCKET_CLOSED = "Socket closed";

    private enum State {
        CLOSED,
        CONNECTING,
        ESTABLISHED,
        ORPHANED
    }

    private enum Control {
        SYN,
        SYN_ACK,
        ACK,
        FIN,
        RST
    }

    /** The payload is a {@link Control}, a {@link ByteBuffer}, or a message, which has a size of 0. */
    private record Segment(Object payload, int bytes, long arrivalNanos) {}

    private final Simulator simulator;
    private final TcpStack stack;
    private final NetworkLink link;
    private final InetSocketAddress address;
    private final int serverPort;
    private TcpEndpoint peer = this;
    private State state = State.CLOSED;
    private TcpTimeouts timeouts = TcpTimeouts.DEFAULT;
    private int stalls;

    // The application's side.
    private @Nullable SimulatedProcess process;
    private Runnable readyListener = () -> {};
    private boolean connected;
    private @Nullable String error;

    // The sending side.
    private final Deque<Segment> outbound = new ArrayDeque<>();
    private int outboundBytes;
    private boolean outputShutdown;
    private boolean awaitsWindow;
    private int holds;

    /** The segments at the head of the queue that were sent before the hold began. */
    private int unheldSegments;

    private @Nullable Event transmitTimer;

    /** The retransmission timeout, or 0 while no segment is lost. */
    private long rtoNanos;

    // The receiving side.
    private final Deque<Object> inbound = new ArrayDeque<>();
    private int inboundBytes;
    private boolean finReceived;
    private long lastReceivedNanos;
    private @Nullable Event keepAliveTimer;

    private TcpEndpoint(TcpStack stack, int port, TcpStack remote, int serverPort) {
        this.simulator = stack.simulator;
        this.stack = stack;
        this.link = stack.linkTo(remote);
        this.address = new InetSocketAddress(stack.address, port);
        this.serverPort = serverPort;
    }

    /** Starts a handshake, and returns the client's end. It has already failed if the process has crashed. */
    static TcpEndpoint connect(SimulatedProcess process, TcpStack local, TcpStack remote, int port) {
        TcpEndpoint client = new TcpEndpoint(local, local.nextEphemeralPort(), remote, port);
        client.peer = new TcpEndpoint(remote, port, local, port);
        client.peer.peer = client;
        if (process.isCrashed()) {
            client.error = SOCKET_CLOSED;
        } else {
            client.startHandshake(process, Control.SYN);
        }
        return client;
    }

    /** The listener runs when a connect, read or write may make progress. It must not call this endpoint. */
    void onReady(Runnable listener) {
        readyListener = listener;
    }

    /** Must be called at most once, after the handshake. */
    void setTimeouts(TcpTimeouts timeouts) {
        this.timeouts = timeouts;
        if (timeouts.idleNanos() > 0 && isEstablished()) {
            keepAliveTimer = simulator.schedule(timeouts.idleNanos(), this::keepAlive);
        }
    }

    InetSocketAddress localAddress() {
        return address;
    }

    InetSocketAddress remoteAddress() {
        return peer.address;
    }

    int serverPort() {
        return serverPort;
    }

    boolean belongsTo(SimulatedProcess owner) {
        return owner.equals(process);
    }

    boolean isEstablished() {
        return state == State.ESTABLISHED;
    }

    /** Returns false while the handshake is in progress. */
    boolean finishConnect() throws ConnectException {
        if (!connected && error != null) {
            throw new ConnectException(error + ": " + peer.address);
        }
        return connected;
    }

    /** Whether nothing more will arrive. What has arrived can still be read, even after a reset. */
    boolean isInputEnded() {
        return finReceived || error != null;
    }

    boolean isOutputShutdown() {
        return outputShutdown;
    }

    int readableBytes() {
        return inboundBytes;
    }

    /** Returns the number of bytes read, which may be 0, or -1 at the end of the stream. */
    int read(ByteBuffer target) throws SocketException {
        if (inboundBytes == 0) {
            if (finReceived) {
                return -1;
            }
            checkError();
        }
        int total = Math.min(inboundBytes, target.remaining());
        while (target.hasRemaining() && inbound.peek() instanceof ByteBuffer source) {
            int length = Math.min(source.remaining(), target.remaining());
            target.put(source.slice(source.position(), length));
            if (!source.position(source.position() + length).hasRemaining()) {
                inbound.remove();
            }
        }
        inboundBytes -= total;
        peer.onWindowUpdate();
        return total;
    }

    /** The free space in the window. After a result of 0, the listener runs when there is space again. */
    int writableBytes() throws SocketException {
        checkError();
        if (outputShutdown) {
            throw new SocketException("Broken pipe");
        }
        int free = peer.stack.windowBytes - outboundBytes - peer.inboundBytes;
        awaitsWindow = free == 0;
        return free;
    }

    /** Takes ownership of the array, whose length must be between 1 and {@link #writableBytes}. */
    void write(byte[] bytes) {
        link.onSend(this, bytes);
        long latencyNanos = link.nextLatencyNanos(serverPort);
        int offset = 0;
        if (bytes.length > 1 && stack.random.nextInt(SPLIT_ODDS) == 0) {
            offset = stack.random.nextInt(1, bytes.length);
            enqueue(ByteBuffer.wrap(bytes, 0, offset), offset, latencyNanos);
            latencyNanos += link.nextLatencyNanos(serverPort);
        }
        enqueue(ByteBuffer.wrap(bytes, offset, bytes.length - offset), bytes.length - offset, latencyNanos);
    }

    void sendMessage(Object message) {
        if (isEstablished()) {
            link.onSend(this, message);
            send(message);
        }
    }

    boolean hasMessage() {
        return !inbound.isEmpty();
    }

    Object takeMessage() {
        return inbound.remove();
    }

    /** Sends one probe, which a peer that no longer knows the connection answers with an RST. */
    void sendKeepAlive() {
        if (isEstablished() && reachesPeer() && peer.reachesPeer()) {
            lastReceivedNanos = simulator.now();
            if (peer.state == State.CLOSED) {
                peer.sendReset();
            }
        }
    }

    void shutdownOutput() {
        if (isEstablished() && !outputShutdown) {
            send(Control.FIN);
        }
        outputShutdown = true;
    }

    /** Sends a FIN after the queued data. With unread input it resets the connection instead (RFC 2525, 2.17). */
    void close() {
        if (state == State.CONNECTING || !inbound.isEmpty()) {
            abort();
        } else if (isEstablished()) {
            shutdownOutput();
            state = State.ORPHANED;
            error = SOCKET_CLOSED;
            readyListener.run();
            closeIfDrained();
        }
    }

    /** Sends an RST. Segments in flight still arrive, but those that await retransmission are lost. */
    void abort() {
        discardInbound();
        if (state != State.CLOSED) {
            if (rtoNanos > 0) {
                discardOutbound();
            }
            enterClosed(SOCKET_CLOSED);
            sendReset();
        }
    }

    /** Forgets the connection without telling the peer. */
    void drop(String reason) {
        discardInbound();
        discardOutbound();
        enterClosed(reason);
    }

    /** Acts as if an RST had arrived. */
    void reset() {
        discardOutbound();
        enterClosed(connected ? RESET : "Connection refused");
    }

    /** Loses all segments in both directions, until the returned action runs. */
    Runnable stall() {
        stalls++;
        return () -> stalls--;
    }

    /** Withholds the further segments of this end, until the returned action delivers them. */
    Runnable hold() {
        if (holds++ == 0) {
            unheldSegments = outbound.size();
        }
        return () -> {
            holds--;
            retransmitNow();
        };
    }

    TcpEndpoint peer() {
        return peer;
    }

    /** Resets this end only. The returned action delivers the segments that it had sent, and then an RST. */
    Runnable resetLocally() {
        Runnable endStall = stall();
        enterClosed(RESET);
        cancelTransmitTimer();
        return () -> {
            endStall.run();
            send(Control.RST);
        };
    }

    void retransmitNow() {
        if (rtoNanos > 0) {
            cancelTransmitTimer();
            transmitTimer = simulator.schedule(link.nextLatencyNanos(serverPort), this::transmit);
        }
    }

    @Override
    public String toString() {
        return "%s:%d -> %s:%d (peer %s, %d bytes unsent, %d unread)"
                .formatted(
                        address.getHostString(),
                        address.getPort(),
                        peer.address.getHostString(),
                        peer.address.getPort(),
                        peer.state,
                        outboundBytes,
                        inboundBytes);
    }

    private void checkError() throws SocketException {
        if (error != null) {
            throw new SocketException(error);
        }
    }

    private void startHandshake(SimulatedProcess owner, Control segment) {
        process = owner;
        state = State.CONNECTING;
        stack.add(this);
        send(segment);
    }

    private void sendReset() {
        if (outbound.isEmpty() || outbound.getLast().payload() != Control.RST) {
            send(Control.RST);
        }
    }

    private void send(Object payload) {
        enqueue(payload, 0, link.nextLatencyNanos(serverPort));
    }

    private void enqueue(Object payload, int bytes, long latencyNanos) {
        outbound.add(new Segment(payload, bytes, simulator.now() + latencyNanos));
        outboundBytes += bytes;
        if (transmitTimer == null) {
            transmitTimer = simulator.schedule(latencyNanos, this::transmit);
        }
    }

    private boolean isHeld() {
        return holds > 0 && unheldSegments <= 0;
    }

    private boolean reachesPeer() {
        return !isHeld() && stalls + peer.stalls == 0 && !peer.stack.isPoweredOff() && !link.isBlocked(serverPort);
    }

    private void transmit() {
        transmitTimer = null;
        if (outbound.getFirst().payload() == Control.SYN && link.isRefused(serverPort)) {
            reset();
            return;
        }
        // An RST is never retransmitted, so the segment that causes it is repeated until the RST can return.
        if (!reachesPeer() || (peer.state == State.CLOSED && !peer.reachesPeer())) {
            backOff();
            return;
        }
        rtoNanos = 0;
        long now = simulator.now();
        while (!outbound.isEmpty() && !isHeld() && outbound.getFirst().arrivalNanos() <= now) {
            Segment segment = outbound.remove();
            unheldSegments--;
            outboundBytes -= segment.bytes();
            peer.receive(segment);
        }
        if (!outbound.isEmpty()) {
            transmitTimer = simulator.schedule(outbound.getFirst().arrivalNanos() - now, this::transmit);
        }
        closeIfDrained();
        peer.readyListener.run();
    }

    private void backOff() {
        Segment lost = outbound.getFirst();
        long remainingNanos = lost.arrivalNanos() + retransmissionLimitNanos() - simulator.now();
        if (lost.payload() == Control.RST || remainingNanos <= 0) {
            drop(TIMED_OUT);
            return;
        }
        long initialNanos = state == State.CONNECTING ? RTO_HANDSHAKE_NANOS : RTO_MIN_NANOS;
        rtoNanos = Math.clamp(2 * rtoNanos, initialNanos, RTO_MAX_NANOS);
        // The kernel's timer wheel fires up to an eighth late.
        long delayNanos = rtoNanos + stack.random.nextLong(rtoNanos / 8);
        transmitTimer = simulator.schedule(Math.min(delayNanos, remainingNanos), this::transmit);
    }

    private long retransmissionLimitNanos() {
        return switch (state) {
            case CONNECTING -> HANDSHAKE_TIMEOUT_NANOS;
            case ESTABLISHED -> timeouts.userTimeoutNanos() > 0 ? timeouts.userTimeoutNanos() : DATA_TIMEOUT_NANOS;
            case ORPHANED, CLOSED -> ORPHAN_TIMEOUT_NANOS;
        };
    }

    private void receive(Segment segment) {
        lastReceivedNanos = simulator.now();
        if (reachesPeer()) {
            // The acknowledgement restarts the idle time of the sender too.
            peer.lastReceivedNanos = lastReceivedNanos;
        }
        if (segment.payload() instanceof Control control) {
            switch (control) {
                case SYN -> receiveSyn();
                case SYN_ACK -> receiveSynAck();
                case ACK -> receiveAck();
                case FIN -> receiveFin();
                case RST -> reset();
            }
        } else if (isEstablished()) {
            inbound.add(segment.payload());
            inboundBytes += segment.bytes();
        } else {
            reject();
        }
    }

    private void receiveSyn() {
        TcpStack.Listener listener = stack.listener(serverPort);
        if (listener == null) {
            reject();
        } else {
            startHandshake(listener.process(), Control.SYN_ACK);
        }
    }

    private void receiveSynAck() {
        if (state == State.CONNECTING) {
            enterEstablished();
            send(Control.ACK);
        } else {
            reject();
        }
    }

    private void receiveAck() {
        TcpStack.Listener listener = stack.listener(serverPort);
        if (state == State.CONNECTING && listener != null) {
            enterEstablished();
            listener.acceptor().accept(this);
        } else {
            reject();
        }
    }

    private void receiveFin() {
        if (isEstablished()) {
            finReceived = true;
        } else if (!outputShutdown) {
            reject();
        }
    }

    private void reject() {
        abort();
        sendReset();
    }

    private void keepAlive() {
        long idleNanos = outbound.isEmpty() ? simulator.now() - lastReceivedNanos : 0;
        if (idleNanos < timeouts.idleNanos()) {
            keepAliveTimer = simulator.schedule(timeouts.idleNanos() - idleNanos, this::keepAlive);
        } else if (idleNanos >= timeouts.keepAliveLimitNanos()) {
            drop(TIMED_OUT);
            sendReset();
        } else {
            keepAliveTimer = simulator.schedule(timeouts.probeIntervalNanos(), this::keepAlive);
            sendKeepAlive();
        }
    }

    private void onWindowUpdate() {
        if (awaitsWindow) {
            awaitsWindow = false;
            readyListener.run();
        }
    }

    private void enterEstablished() {
        state = State.ESTABLISHED;
        connected = true;
    }

    private void closeIfDrained() {
        if (state == State.ORPHANED && outbound.isEmpty()) {
            enterClosed(SOCKET_CLOSED);
        }
    }

    private void enterClosed(String reason) {
        state = State.CLOSED;
        stack.remove(this);
        if (keepAliveTimer != null) {
            keepAliveTimer.cancel();
            keepAliveTimer = null;
        }
        if (error == null) {
            error = reason;
            readyListener.run();
        }
    }

    private void discardInbound() {
        // A reader must not take a truncated stream for a complete one.
        finReceived &= inbound.isEmpty();
        inbound.clear();
        inboundBytes = 0;
        peer.onWindowUpdate();
    }

    private void discardOutbound() {
        outbound.clear();
        outboundBytes = 0;
        cancelTransmitTimer();
    }

    private void cancelTransmitTimer() {
        rtoNanos = 0;
        if (transmitTimer != null) {
            transmitTimer.cancel();
            transmitTimer = null;
        }
    }
}
