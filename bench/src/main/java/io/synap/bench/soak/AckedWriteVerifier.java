package io.synap.bench.soak;

import io.synap.bench.soak.SoakFindings.Kind;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.SplittableRandom;
import java.util.TreeMap;

/**
 * Detects lost writes. It numbers the writes of one client, and tracks each acknowledged write until it is read back or
 * delivered. An acknowledged write that is missing is a fault, unless a {@link LossExemption} covers it. An
 * unacknowledged write may or may not exist. Thread-safe, for one writer.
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

    private record WriteTimes(long sentNanos, long acknowledgedNanos) {}

    private final String name;
    private final long seed;
    private final String writerName;
    private final int paddingMax;
    private final LossExemption exemption;
    private final SoakFindings findings;
    private final NavigableMap<Long, WriteTimes> unverified = new TreeMap<>();

    private long writeCount;
    private long highestVerified = -1;

    /**
     * Whether the latest write was already seen. A consumer can receive it before the writer gets the acknowledgement.
     */
    private boolean latestSeen;

    AckedWriteVerifier(String name, long seed, LossExemption exemption, SoakFindings findings) {
        this(name, seed, name, PADDING_MAX, exemption, findings);
    }

    private AckedWriteVerifier(
            String name, long seed, String writerName, int paddingMax, LossExemption exemption, SoakFindings findings) {
        this.name = name;
        this.seed = seed;
        this.writerName = writerName;
        this.paddingMax = paddingMax;
        this.exemption = exemption;
        this.findings = findings;
    }

    /** Creates an empty verifier that expects the values generated for the given writer. */
    AckedWriteVerifier withValues(String writerName, int paddingMax) {
        return new AckedWriteVerifier(name, seed, writerName, paddingMax, exemption, findings);
    }

    /** Generates the value of a write: its number, followed by letters derived from the number and the seed. */
    String generateValue(long number) {
        SplittableRandom random = new SplittableRandom(seed * 31 + ((long) writerName.hashCode() << 32) + number);
        StringBuilder text = new StringBuilder().append(number).append(' ');
        random.ints(1 + random.nextInt(paddingMax), 'a', 'z' + 1).forEach(text::appendCodePoint);
        return text.toString();
    }

    static long parseNumber(String value) {
        return Long.parseLong(value, 0, value.indexOf(' '), 10);
    }

    /** The number of the next write. */
    synchronized long writeCount() {
        return writeCount;
    }

    /**
     * Sends the next numbered write, and tracks it once it is acknowledged. If sending throws, the write is not
     * tracked.
     */
    void write(Write write) throws IOException, InterruptedException {
        long number;
        synchronized (this) {
            number = writeCount++;
            latestSeen = false;
        }
        long sentNanos = System.nanoTime();
        write.send(number, generateValue(number));
        synchronized (this) {
            if (latestSeen) {
                findings.add(Kind.VERIFIED);
            } else {
                unverified.put(number, new WriteTimes(sentNanos, System.nanoTime()));
            }
        }
    }

    /** Starts tracking a write that was acknowledged through another verifier. */
    synchronized void expect(long number) {
        long now = System.nanoTime();
        unverified.put(number, new WriteTimes(now, now));
    }

    /** Records a delivery, which may be a duplicate. */
    void onDelivery(String value) {
        if (value.matches("\\d{1,18} [a-z]+") && value.equals(generateValue(parseNumber(value)))) {
            markVerified(parseNumber(value));
        } else {
            String excerpt = value.substring(0, Math.min(value.length(), PADDING_MAX));
            findings.fault(Kind.ERROR, name + ": received a value that was never written: " + excerpt);
        }
    }

    synchronized void markVerified(long number) {
        latestSeen |= number == writeCount - 1;
        highestVerified = Math.max(highestVerified, number);
        if (unverified.remove(number) != null) {
            findings.add(Kind.VERIFIED);
        }
    }

    /**
     * Stops tracking a write that was not found. It counts as excused if the exemption covers it, and as lost
     * otherwise.
     */
    synchronized void markMissing(long number) {
        WriteTimes entry = unverified.remove(number);
        if (entry != null && exemption.covers(entry.sentNanos(), entry.acknowledgedNanos())) {
            findings.add(Kind.EXCUSED);
        } else if (entry != null) {
            findings.fault(Kind.LOST, name + ": write " + number + " was acknowledged and is lost");
        }
    }

    /**
     * Exempts the writes with numbers strictly between {@code after} and {@code before} from the loss check, because
     * the consumer was notified of the gap.
     */
    synchronized void excuseGap(long after, long before) {
        Map<Long, WriteTimes> skipped = unverified.subMap(after, false, Math.max(after, before), false);
        skipped.forEach((_, _) -> findings.add(Kind.EXCUSED));
        skipped.clear();
    }

    /**
     * Marks a write as missing if it was acknowledged before the given time, and a write whose number is at least
     * {@code sequenceLeadMin} higher has been verified. Age alone does not prove a loss, because the consumer may be
     * disconnected or lagging.
     */
    synchronized void markMissingBefore(long ackedBeforeNanos, int sequenceLeadMin) {
        for (Map.Entry<Long, WriteTimes> first = unverified.firstEntry();
                first != null
                        && first.getKey() <= highestVerified - sequenceLeadMin
                        && first.getValue().acknowledgedNanos() - ackedBeforeNanos <= 0;
                first = unverified.firstEntry()) {
            markMissing(first.getKey());
        }
    }

    /**
     * Ends verification. Undelivered writes after the last delivered one count as an error rather than a loss, because
     * they may still be stored.
     */
    synchronized void end() {
        markMissingBefore(System.nanoTime(), 1);
        long undelivered =
                unverified.keySet().stream().filter(this::isStillExpected).count();
        if (undelivered > 0) {
            findings.fault(Kind.ERROR, name + ": the consumer has not received the last writes: " + undelivered);
        }
    }

    /** The numbers of the acknowledged writes that are not verified yet. */
    synchronized List<Long> unverified() {
        return List.copyOf(unverified.keySet());
    }

    /** Whether this write is unverified and not exempt from the loss check. */
    synchronized boolean isStillExpected(long number) {
        WriteTimes entry = unverified.get(number);
        return entry != null && !exemption.covers(entry.sentNanos(), entry.acknowledgedNanos());
    }
}
