package io.synap.logs.analysis.anomaly;

import static io.synap.logs.descriptor.LogFindingDescriptors.LIMIT;
import static io.synap.logs.descriptor.LogFindingDescriptors.TIMEOUT_MS;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.extension.command.ExtensionHandler;
import io.synap.extension.command.ExtensionReply;
import io.synap.extension.command.ExtensionRequest;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.logs.store.LogProjectStore;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Runs the commands that scan all records: one at a time, which bounds their memory, and each with a timeout.
 * Thread-safe.
 */
public final class LogScanExecutor {
    /** Calculates an answer. */
    public interface Calculation {
        /** @param time that it may take */
        ObjectNode run(ExtensionRequest request, Duration time);
    }

    private static final Duration WAIT_MAX = Duration.ofSeconds(15);
    /** They wait on threads that other reads need too. */
    private static final int REQUESTS_MAX = 3;

    /** About 25,000 with the default heap. */
    private static final long MANY_PATTERNS = Runtime.getRuntime().maxMemory() / 10_000;

    private final Semaphore places = new Semaphore(REQUESTS_MAX);
    private final Semaphore turn = new Semaphore(1, true);
    private final Semaphore withManyPatterns = new Semaphore(1, true);
    private final LogProjectStore store;

    public LogScanExecutor(LogProjectStore store) {
        this.store = store;
    }

    /**
     * Runs a calculation or an analysis. The heap has capacity for only one over a project with many patterns.
     *
     * @throws SynapException OVERLOADED, if another such one does not end within this time; PROJECT_NOT_FOUND
     */
    public <T> T withinHeap(String project, Duration wait, Supplier<T> work) {
        return store.rooms(project).checkpoint().patterns() > MANY_PATTERNS
                ? holding(withManyPatterns, wait, work)
                : work.get();
    }

    public ExtensionHandler handler(Calculation calculation) {
        return request -> {
            Duration time = Duration.ofMillis(request.integer(TIMEOUT_MS, 10_000));
            request.checkRange();
            if (!places.tryAcquire()) {
                throw busy();
            }
            try {
                return ExtensionReply.of(holding(
                        turn,
                        WAIT_MAX,
                        () -> withinHeap(request.project(), Duration.ZERO, () -> calculation.run(request, time))));
            } finally {
                places.release();
            }
        };
    }

    private static <T> T holding(Semaphore turn, Duration wait, Supplier<T> work) {
        try {
            if (!turn.tryAcquire(wait.toMillis(), TimeUnit.MILLISECONDS)) {
                throw busy();
            }
        } catch (InterruptedException stopped) {
            Thread.currentThread().interrupt();
            throw busy();
        }
        try {
            return work.get();
        } finally {
            turn.release();
        }
    }

    private static SynapException busy() {
        return new SynapException(ErrorCode.OVERLOADED, "too many calculations over logs at once; try again later");
    }

    /** The JSON of a result, with the limits that it has reached. */
    public static ObjectNode answer(Object result, Collection<String> limits, boolean hasReadAll, boolean isBehind) {
        List<String> all = new ArrayList<>();
        if (!hasReadAll) {
            all.add("The time ended before the oldest records were read.");
        }
        if (isBehind) {
            all.add("The latest lines were not processed yet.");
        }
        all.addAll(limits);
        ObjectNode json = SnakeCaseJson.object(result);
        return json.put("partial", !all.isEmpty()).set("limits_reached", SnakeCaseJson.tree(all));
    }

    public static int limit(ExtensionRequest request) {
        return (int) request.integer(LIMIT, 100);
    }
}
