package io.synap.server.core.profile;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import jdk.jfr.consumer.RecordedEvent;
import jdk.jfr.consumer.RecordedFrame;
import jdk.jfr.consumer.RecordedMethod;
import jdk.jfr.consumer.RecordedStackTrace;
import jdk.jfr.consumer.RecordedThread;
import jdk.jfr.consumer.RecordingFile;
import org.jspecify.annotations.Nullable;

/** The samples of one recording. Confined to one thread. */
final class RecordedProfile {
    private static final int METHODS_MAX = 30;

    /** A node takes about 120 bytes, so the tree takes at most 6 % of the heap. */
    private static final int NODES_MAX = heapShare(2048, 100_000);

    private static final int COLLAPSED_CHARS_MAX = heapShare(64, 4 << 20);

    private final JfrSampleType sampleType;
    private final ProfileCallTree tree = new ProfileCallTree(NODES_MAX);
    private final Set<Long> sampledThreads = new HashSet<>();
    private long samples;
    private long lost;

    RecordedProfile(JfrSampleType sampleType) {
        this.sampleType = sampleType;
    }

    /** The bytes of the heap divided by a number, up to a maximum. */
    static int heapShare(int divisor, int max) {
        return (int) Math.min(max, Runtime.getRuntime().maxMemory() / divisor);
    }

    void read(Path recording) throws IOException {
        try (RecordingFile file = new RecordingFile(recording)) {
            while (file.hasMoreEvents()) {
                RecordedEvent event = file.readEvent();
                String type = event.getEventType().getName();
                if (type.equals(sampleType.event())) {
                    add(event);
                } else if (type.equals(JfrSampleType.LOST)) {
                    lost += event.getInt("lostSamples");
                }
            }
        }
    }

    private void add(RecordedEvent sample) {
        RecordedThread thread =
                sample.getThread(sampleType == JfrSampleType.EXECUTION ? "sampledThread" : "eventThread");
        // Skip a thread's first allocation sample, whose weight includes all its allocations before the recording.
        if (sampleType == JfrSampleType.ALLOCATION && sampledThreads.add(thread == null ? 0 : thread.getOSThreadId())) {
            return;
        }
        List<String> frames = frames(sample.getStackTrace());
        if (sampleType == JfrSampleType.ALLOCATION) {
            frames.add("new " + typeName(sample.getClass("objectClass").getName()));
        }
        samples++;
        tree.add(name(thread), frames, sampleType.weight(sample));
    }

    private static String name(@Nullable RecordedThread thread) {
        if (thread == null) {
            return "[unknown thread]";
        }
        return thread.isVirtual() ? "[virtual threads]" : String.valueOf(thread.getJavaName());
    }

    private static List<String> frames(@Nullable RecordedStackTrace stack) {
        List<String> frames = new ArrayList<>();
        if (stack != null) {
            if (stack.isTruncated()) {
                frames.add("[deep stack]");
            }
            for (RecordedFrame frame : stack.getFrames().reversed()) {
                RecordedMethod method = frame.getMethod();
                if (method != null && !method.isHidden()) {
                    frames.add(method.getType().getName() + "." + method.getName());
                }
            }
        }
        if (frames.isEmpty()) {
            frames.add("[unknown stack]");
        }
        return frames;
    }

    /**
     * Formats a type name as in source code: {@code byte[]} instead of {@code [B}, and a lambda without its address.
     */
    static String typeName(String name) {
        if (!name.startsWith("[")) {
            return name.contains("$$Lambda") ? name.substring(0, name.indexOf("$$Lambda")) + "$$Lambda" : name;
        }
        String element = switch (name.charAt(1)) {
            case 'B' -> "byte";
            case 'C' -> "char";
            case 'D' -> "double";
            case 'F' -> "float";
            case 'I' -> "int";
            case 'J' -> "long";
            case 'S' -> "short";
            case 'Z' -> "boolean";
            case 'L' -> name.substring(2, name.length() - 1);
            default -> typeName(name.substring(1));
        };
        return element + "[]";
    }

    ObjectNode json(Instant start, Duration duration, boolean withCollapsed) {
        ObjectNode json = JsonNodeFactory.instance
                .objectNode()
                .put("sampler", sampleType.text())
                .put("unit", sampleType.unit())
                .put("started_ms", start.toEpochMilli())
                .put("duration_ms", duration.toMillis())
                .put("samples", samples)
                .put("lost_samples", lost)
                .put("weight", tree.root().total);
        String page = FlameGraph.page(json, tree);
        ArrayNode methods = json.putArray("methods");
        for (ProfileCallTree.Method method : tree.costliest(METHODS_MAX)) {
            methods.addObject()
                    .put("method", method.name)
                    .put("self_percent", percent(method.self))
                    .put("total_percent", percent(method.total));
        }
        json.put("flame_graph", page);
        return withCollapsed ? json.put("collapsed", tree.collapsed(COLLAPSED_CHARS_MAX)) : json;
    }

    private double percent(long weight) {
        return Math.round(1000.0 * weight / tree.root().total) / 10.0;
    }
}
