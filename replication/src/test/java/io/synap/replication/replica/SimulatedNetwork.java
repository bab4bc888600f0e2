package io.synap.replication.replica;

import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Links with virtual time. Frames are delayed; a link can be cut, lose everything in one direction, or deliver a frame twice,
 * late or damaged. Confined to one thread.
 */
final class SimulatedNetwork {
    @SuppressWarnings("ArrayRecordComponent") // Frames are never compared.
    private record Frame(long arrives, byte[] bytes) {}

    private record Way(String from, String to) {}

    private final Random random;
    private final List<End> ends = new ArrayList<>();
    private final Set<Way> silent = new HashSet<>();
    private long nanos;

    /** Changes the frames that a replica sends, for planted bugs. */
    UnaryOperator<byte[]> forgery = UnaryOperator.identity();

    SimulatedNetwork(Random random) {
        this.random = random;
    }

    void advance(long by) {
        nanos += by;
    }

    long nanos() {
        return nanos;
    }

    /** The two ends of a new link: that of the replica, and that of the primary. */
    End[] connect(String replica, String primary) throws IOException {
        if (isSilent(replica, primary) || isSilent(primary, replica)) {
            throw new IOException("no route to " + primary);
        }
        End left = new End(replica, primary, true);
        End right = new End(primary, replica, false);
        left.other = right;
        right.other = left;
        ends.removeIf(end -> end.closed);
        ends.add(left);
        ends.add(right);
        return new End[] {left, right};
    }

    /** Ends every link of a server, as its crash does. */
    void cut(String server) {
        ends.stream().filter(end -> end.own.equals(server)).forEach(End::close);
    }

    /** From now on frames in this direction are lost, until {@link #heal}. */
    void silence(String from, String to) {
        silent.add(new Way(from, to));
    }

    private boolean isSilent(String from, String to) {
        return silent.contains(new Way(from, to));
    }

    void heal() {
        silent.clear();
    }

    /** A frame on its way arrives twice, changed, after the next one, or never. Returns whether there was one. */
    boolean disturb() {
        List<End> busy = ends.stream().filter(end -> !end.arriving.isEmpty()).toList();
        if (busy.isEmpty()) {
            return false;
        }
        End end = busy.get(random.nextInt(busy.size()));
        Frame frame = end.arriving.remove();
        switch (random.nextInt(4)) {
            case 0 -> {
                end.arriving.addFirst(frame);
                end.arriving.addFirst(frame);
            }
            case 1 -> {
                byte[] damaged = frame.bytes.clone();
                damaged[random.nextInt(damaged.length)] ^= (byte) (1 << random.nextInt(8));
                end.arriving.addFirst(new Frame(frame.arrives, damaged));
            }
            case 2 -> end.overtaken = frame;
            default -> {
                // It is lost.
            }
        }
        return true;
    }

    /** One end of a link. */
    final class End implements ReplicationLink {
        private final String own;
        private final String peer;
        private final boolean forges;
        private final ArrayDeque<Frame> arriving = new ArrayDeque<>();
        /** Arrives after the next frame. */
        private @Nullable Frame overtaken;

        private @Nullable End other;
        private boolean closed;

        private End(String own, String peer, boolean forges) {
            this.own = own;
            this.peer = peer;
            this.forges = forges;
        }

        @Override
        public void send(byte[] frame) {
            End to = other;
            if (!closed && to != null && !isSilent(own, peer)) {
                Frame last = to.arriving.peekLast();
                long arrives = nanos + random.nextInt(30_000_000);
                byte[] bytes = forges ? forgery.apply(frame) : frame;
                to.arriving.add(new Frame(last == null ? arrives : Math.max(last.arrives, arrives), bytes));
            }
        }

        @Override
        public long unsentBytes() {
            End to = other;
            long bytes = 0;
            for (Frame frame : to == null ? new ArrayDeque<Frame>() : to.arriving) {
                bytes += frame.bytes.length;
            }
            return bytes;
        }

        @Override
        public byte @Nullable [] receive() throws IOException {
            Frame next = arriving.peek();
            if (next != null && next.arrives <= nanos) {
                arriving.remove();
                if (overtaken != null) {
                    arriving.addFirst(overtaken);
                    overtaken = null;
                }
                return next.bytes;
            }
            if (closed) {
                throw new IOException("the connection was closed");
            }
            return null;
        }

        @Override
        public void onChange(Runnable wake) {
            // Every server is called again and again.
        }

        @Override
        public String peer() {
            return peer;
        }

        @Override
        public void close() {
            closed = true;
            End to = other;
            if (to != null) {
                to.closed = true;
            }
        }
    }
}
