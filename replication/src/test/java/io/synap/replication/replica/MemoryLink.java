package io.synap.replication.replica;

import java.io.IOException;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.jspecify.annotations.Nullable;

/** A link within the process: two ends, each of which receives what the other one sends. Thread-safe. */
public final class MemoryLink implements ReplicationLink {
    private static final class Shared {
        private volatile boolean closed;
    }

    private final String peer;
    private final Shared shared;
    private final Queue<byte[]> in;
    private final Queue<byte[]> out;
    private volatile Runnable wake = () -> {};
    private @Nullable MemoryLink other;

    private MemoryLink(String peer, Shared shared, Queue<byte[]> in, Queue<byte[]> out) {
        this.peer = peer;
        this.shared = shared;
        this.in = in;
        this.out = out;
    }

    /** The two ends of a new link. */
    public static MemoryLink[] pair(String left, String right) {
        Shared shared = new Shared();
        Queue<byte[]> toRight = new ConcurrentLinkedQueue<>();
        Queue<byte[]> toLeft = new ConcurrentLinkedQueue<>();
        MemoryLink first = new MemoryLink(right, shared, toLeft, toRight);
        MemoryLink second = new MemoryLink(left, shared, toRight, toLeft);
        first.other = second;
        second.other = first;
        return new MemoryLink[] {first, second};
    }

    @Override
    public void send(byte[] frame) {
        if (!shared.closed) {
            out.add(frame);
            wakeOther();
        }
    }

    private void wakeOther() {
        MemoryLink end = other;
        if (end != null) {
            end.wake.run();
        }
    }

    @Override
    public long unsentBytes() {
        return out.stream().mapToLong(frame -> frame.length).sum();
    }

    @Override
    public byte @Nullable [] receive() throws IOException {
        byte[] frame = in.poll();
        if (frame == null && shared.closed) {
            throw new IOException("the link to " + peer + " was cut");
        }
        return frame;
    }

    @Override
    public void onChange(Runnable action) {
        wake = action;
    }

    @Override
    public String peer() {
        return peer;
    }

    @Override
    public void close() {
        shared.closed = true;
        wakeOther();
    }
}
