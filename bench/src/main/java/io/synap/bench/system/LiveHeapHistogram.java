package io.synap.bench.system;

import java.io.IOException;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The objects on the heap of a JVM after a full garbage collection, from {@code jcmd GC.class_histogram}. Immutable. */
public record LiveHeapHistogram(Map<String, Long> bytesByClass) {
    private static final Pattern LINE = Pattern.compile("\\s*\\d+:\\s+\\d+\\s+(\\d+)\\s+(\\S+).*");

    /** The collector leaves some dead space in place, as objects of these classes. */
    private static final String FILLER = "jdk.internal.vm.Filler";

    /** Takes a histogram, which pauses the target JVM for a full GC and a heap walk. */
    public static LiveHeapHistogram of(ChildProcessRegistry children, long pid)
            throws IOException, InterruptedException {
        return parse(Jcmd.run(children, pid, "GC.class_histogram"));
    }

    static LiveHeapHistogram parse(List<String> lines) {
        Map<String, Long> bytes = new HashMap<>();
        for (String line : lines) {
            Matcher match = LINE.matcher(line);
            if (match.matches() && !match.group(2).contains(FILLER)) {
                bytes.merge(match.group(2), Long.parseLong(match.group(1)), Long::sum);
            }
        }
        if (bytes.isEmpty()) {
            throw new MeasurementException("jcmd has listed no classes: " + String.join(" ", lines));
        }
        return new LiveHeapHistogram(Map.copyOf(bytes));
    }

    public long bytes() {
        return bytesByClass.values().stream().mapToLong(Long::longValue).sum();
    }

    /** The classes that have grown most, each with its growth. */
    public List<String> grownSince(LiveHeapHistogram earlier, int count) {
        return bytesByClass.entrySet().stream()
                .map(each -> Map.entry(
                        each.getKey(), each.getValue() - earlier.bytesByClass.getOrDefault(each.getKey(), 0L)))
                .filter(each -> each.getValue() > 0)
                .sorted(Map.Entry.comparingByValue(Comparator.reverseOrder()))
                .limit(count)
                .map(each -> each.getKey() + " +" + Math.ceilDiv(each.getValue(), 1024) + " KiB")
                .toList();
    }
}
