package io.synap.server.lifecycle;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Detects whether clients see a write before it is committed. Thread-safe. Each write has a mark of its own, by which
 * it is found in the entries of the majority, and in whatever a client is shown.
 */
final class DirtyReadDetector {
    private static final Pattern MARK = Pattern.compile("~\\d+~");
    private static final int WRONG_MAX = 20;
    private static final int USES_MIN = 10;
    private static final int KINDS_MIN = 15;
    private static final int KNOWN_MAX = 50;

    private final AtomicLong last = new AtomicLong();
    /** How many agreed operations have a mark. */
    private final Map<String, Integer> committed = new ConcurrentHashMap<>();
    /** Marks of keys whose writes were confirmed. */
    private final List<String> known = new ArrayList<>(List.of("~0~"));

    private final Map<String, LongAdder> uses = new ConcurrentSkipListMap<>();
    private final Queue<String> wrong = new ConcurrentLinkedQueue<>();

    /** A new mark. */
    String next() {
        return "~" + last.incrementAndGet() + "~";
    }

    void committed(String entry) {
        Matcher matcher = MARK.matcher(entry);
        while (matcher.find()) {
            committed.merge(matcher.group(), 1, Integer::sum);
        }
    }

    int count(String mark) {
        return committed.getOrDefault(mark, 0);
    }

    /** A key with this mark exists, unless a client deletes it. */
    void know(String mark) {
        synchronized (known) {
            if (known.size() == KNOWN_MAX) {
                known.removeFirst();
            }
            known.add(mark);
        }
    }

    /** One of the last keys. */
    String known(Random random) {
        synchronized (known) {
            return known.get(random.nextInt(known.size()));
        }
    }

    private void use(String what) {
        uses.computeIfAbsent(what, _ -> new LongAdder()).increment();
    }

    private void reportViolation(String what) {
        if (wrong.size() < WRONG_MAX) {
            wrong.add(what);
        }
    }

    /** The server has confirmed a write; so many operations with its mark must be committed. */
    void wrote(String command, String mark, int operations) {
        int now = count(mark);
        use(command);
        if (now < operations) {
            reportViolation(command + " of " + mark + " was confirmed and not agreed on");
        }
    }

    /** As {@link #wrote}, of one operation, if the reply is no error. */
    void acknowledged(String command, String mark, @Nullable Object reply) {
        if (reply instanceof String) {
            wrote(command, mark, 1);
        }
    }

    /** A client has read a key for which there were so many operations before. */
    void looked(String command, String mark, int before, boolean exists) {
        int now = count(mark);
        use(command + (exists ? "" : ", absent"));
        if (exists && now == 0) {
            reportViolation(command + " shows " + mark + ", which is not agreed on");
        }
        if (!exists && before > 0 && now < 2) {
            reportViolation(command + " shows that " + mark + " is gone, and no deletion was agreed on");
        }
    }

    /** A client was shown something that may have marks. */
    void shown(String what, @Nullable Object content) {
        Matcher matcher = MARK.matcher(String.valueOf(content));
        while (matcher.find()) {
            use(what);
            if (count(matcher.group()) == 0) {
                reportViolation(what + " shows " + matcher.group() + ", which is not agreed on: " + content);
            }
        }
    }

    void fail(Exception reason) {
        reportViolation(reason.toString());
    }

    List<String> wrong() {
        return List.copyOf(wrong);
    }

    /** Whether each way to be shown something was taken often enough to trust the result. */
    boolean isWellUsed() {
        return uses.size() >= KINDS_MIN && uses.values().stream().allMatch(count -> count.sum() >= USES_MIN);
    }

    @Override
    public String toString() {
        return new TreeMap<>(uses).toString();
    }
}
