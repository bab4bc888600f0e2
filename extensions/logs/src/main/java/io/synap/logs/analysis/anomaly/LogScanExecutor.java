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
    /** Computes the response of a scan command. */
    public interface Calculation {
        /** @param timeout the time budget for the calculation */
        ObjectNode run(ExtensionRequest request, Duration timeout);
    }

    private static final Duration WAIT_MAX = Duration.ofSeconds(15);
    /** Limits running and waiting requests, because they block threads shared with other reads. */
    private static final int REQUESTS_MAX = 3;

    /** The pattern count above which a project is large; about 25,000 with the default heap. */
    private static final long MANY_PATTERNS = Runtime.getRuntime().maxMemory() / 10_000;

    private final Semaphore admissionPermits = new Semaphore(REQUESTS_MAX);
    private final Semaphore scanPermit = new Semaphore(1, true);
    private final Semaphore largeProjectPermit = new Semaphore(1, true);
    private final LogProjectStore store;

    public LogScanExecutor(LogProjectStore store) {
        this.store = store;
    }

    /**
     * Runs a calculation or analysis. Only one may run on large projects at a time, to bound heap usage.
     *
     * @throws SynapException OVERLOADED if no permit is available within {@code waitTimeout}; PROJECT_NOT_FOUND
     */
    public <T> T runWithinHeapLimit(String project, Duration waitTimeout, Supplier<T> work) {
        return store.rooms(project).checkpoint().patterns() > MANY_PATTERNS
                ? withPermit(largeProjectPermit, waitTimeout, work)
                : work.get();
    }

    public ExtensionHandler handler(Calculation calculation) {
        return request -> {
            Duration timeout = Duration.ofMillis(request.integer(TIMEOUT_MS, 10_000));
            request.checkTimeRange();
            if (!admissionPermits.tryAcquire()) {
                throw overloaded();
            }
            try {
                return ExtensionReply.of(withPermit(
                        scanPermit,
                        WAIT_MAX,
                        () -> runWithinHeapLimit(
                                request.project(), Duration.ZERO, () -> calculation.run(request, timeout))));
            } finally {
                admissionPermits.release();
            }
        };
    }

    private static <T> T withPermit(Semaphore permit, Duration waitTimeout, Supplier<T> work) {
        try {
            if (!permit.tryAcquire(waitTimeout.toMillis(), TimeUnit.MILLISECONDS)) {
                throw overloaded();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw overloaded();
        }
        try {
            return work.get();
        } finally {
            permit.release();
        }
    }

    private static SynapException overloaded() {
        return new SynapException(ErrorCode.OVERLOADED, "too many calculations over logs at once; try again later");
    }

    /** The JSON of a result, with the limits that it has reached. */
    public static ObjectNode toResponse(
            Object result, Collection<String> limits, boolean hasReadAll, boolean isBehind) {
        List<String> limitsReached = new ArrayList<>();
        if (!hasReadAll) {
            limitsReached.add("The time ended before the oldest records were read.");
        }
        if (isBehind) {
            limitsReached.add("The latest lines were not processed yet.");
        }
        limitsReached.addAll(limits);
        ObjectNode json = SnakeCaseJson.object(result);
        return json.put("partial", !limitsReached.isEmpty()).set("limits_reached", SnakeCaseJson.tree(limitsReached));
    }

    public static int limit(ExtensionRequest request) {
        return (int) request.integer(LIMIT, 100);
    }
}
