package io.synap.bench.soak;

import io.synap.bench.soak.SoakFindings.Kind;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.SplittableRandom;
import java.util.TreeMap;

/**
 * The numbered writes of one client, until each was found again. A write that was acknowledged and is not found is a
 * fault, unless the server has not promised to keep it. One without an answer may exist or not. Thread-safe, for one
 * writer.
 */
final class AckedWriteVerifier {
    static final int PADDING_MAX = 400;

    /** Says whether a write that was sent and acknowledged at these times may be lost. */
    @FunctionalInterface
    interface LossExemption {
        LossExemption NONE = (_, _) -> false;

        boolean covers(long sentNanos, long acknowledgedNanos);
    }

    /** Sends a write, and returns when it is acknowledged. */
    @FunctionalInterface
    interface Write {
        void send(long number, String value) throws IOException, InterruptedException;
    }

    private record Entry(long sentNanos, long acknowledgedNanos) {}

    private final String name;
    private final long seed;
    private final String writer;
    private final int paddingMax;
    private final LossExemption exemption;
    private final SoakFindings findings;
    private final NavigableMap<Long, Entry> open = new TreeMap<>();

    private long written;
    private long highestFound = -1;

    /** A consumer can receive a write before its writer has the answer. */
    private boolean lastFound;

    AckedWriteVerifier(String name, long seed, LossExemption exemption, SoakFindings findings) {
        this(name, seed, name, PADDING_MAX, exemption, findings);
    }

    private AckedWriteVerifier(
            String name, long seed, String writer, int paddingMax, LossExemption exemption, SoakFindings findings) {
        this.name = name;
        this.seed = seed;
        this.writer = writer;
        this.paddingMax = paddingMax;
        this.exemption = exemption;
        this.findings = findings;
    }

    /** A verifier without writes, which expects the values of this writer. */
    AckedWriteVerifier withValues(String writer, int paddingMax) {
        return new AckedWriteVerifier(name, seed, writer, paddingMax, exemption, findings);
    }

    /** The value of a write: its number, and letters that follow from the number and the seed. */
    String value(long number) {
        SplittableRandom random = new SplittableRandom(seed * 31 + ((long) writer.hashCode() << 32) + number);
        StringBuilder text = new StringBuilder().append(number).append(' ');
        random.ints(1 + random.nextInt(paddingMax), 'a', 'z' + 1).forEach(text::appendCodePoint);
        return text.toString();
    }

    static long number(String value) {
        return Long.parseLong(value, 0, value.indexOf(' '), 10);
    }

    /** The number of the next write. */
    synchronized long written() {
        return written;
    }

    void write(Write write) throws IOException, InterruptedException {
        long number;
        synchronized (this) {
            number = written++;
            lastFound = false;
        }
        long sentNanos = System.nanoTime();
        write.send(number, value(number));
        synchronized (this) {
            if (lastFound) {
                findings.add(Kind.VERIFIED);
            } else {
                open.put(number, new Entry(sentNanos, System.nanoTime()));
            }
        }
    }

    /** Looks for a write that was acknowledged to another verifier. */
    synchronized void expect(long number) {
        long now = System.nanoTime();
        open.put(number, new Entry(now, now));
    }

    /** A consumer has received this value, perhaps not for the first time. */
    void received(String value) {
        if (value.matches("\\d{1,18} [a-z]+") && value.equals(value(number(value)))) {
            found(number(value));
        } else {
            String shown = value.substring(0, Math.min(value.length(), PADDING_MAX));
            findings.fault(Kind.ERROR, name + ": received a value that was never written: " + shown);
        }
    }

    synchronized void found(long number) {
        lastFound |= number == written - 1;
        highestFound = Math.max(highestFound, number);
        if (open.remove(number) != null) {
            findings.add(Kind.VERIFIED);
        }
    }

    synchronized void missing(long number) {
        Entry entry = open.remove(number);
        if (entry != null && exemption.covers(entry.sentNanos(), entry.acknowledgedNanos())) {
            findings.add(Kind.EXCUSED);
        } else if (entry != null) {
            findings.fault(Kind.LOST, name + ": write " + number + " was acknowledged and is lost");
        }
    }

    /** The consumer was told that the writes between these two, which it has received in turn, are missing. */
    synchronized void reportedMissing(long after, long before) {
        Map<Long, Entry> skipped = open.subMap(after, false, Math.max(after, before), false);
        skipped.forEach((_, _) -> findings.add(Kind.EXCUSED));
        skipped.clear();
    }

    /**
     * Gives up the writes that were acknowledged before this time, and that the consumer has passed by this many. Time
     * alone proves nothing while the servers are away or the consumer is behind.
     */
    synchronized void missingBefore(long nanos, int passed) {
        for (Map.Entry<Long, Entry> first = open.firstEntry();
                first != null
                        && first.getKey() <= highestFound - passed
                        && first.getValue().acknowledgedNanos() - nanos <= 0;
                first = open.firstEntry()) {
            missing(first.getKey());
        }
    }

    /** Ends the search. The writes after the last one that has arrived are a fault too, but may still be stored. */
    synchronized void end() {
        missingBefore(System.nanoTime(), 1);
        long waiting = open.keySet().stream().filter(this::expects).count();
        if (waiting > 0) {
            findings.fault(Kind.ERROR, name + ": the consumer has not received the last writes: " + waiting);
        }
    }

    /** The acknowledged writes that were not found yet. */
    synchronized List<Long> open() {
        return List.copyOf(open.keySet());
    }

    /** Whether this write is still looked for, and must exist. */
    synchronized boolean expects(long number) {
        Entry entry = open.get(number);
        return entry != null && !exemption.covers(entry.sentNanos(), entry.acknowledgedNanos());
    }
}
