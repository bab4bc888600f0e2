package io.synap.logs.assistant.ai;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import io.synap.extension.settings.AiSettings;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.logs.store.AiCounters;
import io.synap.logs.store.LogProjectDefinition;
import io.synap.protocol.error.SynapException;
import java.io.IOException;
import java.time.Clock;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/** Caches complete responses by project and prompt. Concurrent equal requests share one call. Thread-safe. */
final class AiResponseCache {
    /** The heap overhead of an entry, excluding its text. */
    private static final int ENTRY_BYTES = 512;

    interface Source {
        AiGateway.Answer load() throws IOException, InterruptedException;
    }

    private final Cache<String, AiGateway.Answer> answers;
    private final AiCounters counters;

    /** The in-flight provider calls by cache key. A result is empty if its caller disconnected. */
    private final Map<String, CompletableFuture<Optional<AiGateway.Answer>>> inFlight = new ConcurrentHashMap<>();

    AiResponseCache(AiSettings settings, AiCounters counters, Clock clock) {
        this.counters = counters;
        // Caffeine supports only one bound, so a minimum weight enforces the entry limit too.
        long entryWeightMin = settings.cacheBytesMax() / Math.max(1, settings.cacheEntriesMax());
        answers = Caffeine.newBuilder()
                .maximumWeight(entryWeightMin * settings.cacheEntriesMax())
                .weigher((String _, AiGateway.Answer answer) -> (int) Math.max(
                        entryWeightMin, ENTRY_BYTES + 2L * answer.text().length()))
                .expireAfterWrite(settings.cacheAge())
                .ticker(() -> TimeUnit.MILLISECONDS.toNanos(clock.millis()))
                .executor(Runnable::run)
                .build();
        counters.cacheEntries = this::size;
    }

    /**
     * Returns the answer from the cache, an in-flight call or the source. A shared answer is delivered as a single
     * chunk.
     */
    AiGateway.Answer get(LogProjectDefinition project, List<String> fallbackOrder, AiRequest aiRequest, Source source)
            throws IOException, InterruptedException {
        int tokens = aiRequest.options.answerTokensMax();
        String key = SnakeCaseJson.digest(
                project.id(), project.createdMillis(), fallbackOrder, aiRequest.system, aiRequest.messages, tokens);
        if (aiRequest.options.fresh()) {
            return loadAndCache(key, source);
        }
        Optional<AiGateway.Answer> cached = Optional.ofNullable(answers.getIfPresent(key));
        while (cached.isEmpty()) {
            CompletableFuture<Optional<AiGateway.Answer>> ownCall = new CompletableFuture<>();
            CompletableFuture<Optional<AiGateway.Answer>> concurrentCall = inFlight.putIfAbsent(key, ownCall);
            if (concurrentCall != null) {
                cached = awaitResult(concurrentCall, aiRequest);
                continue;
            }
            try {
                // Check again, because another call may have completed since the first lookup.
                cached = Optional.ofNullable(answers.getIfPresent(key));
                if (cached.isEmpty()) {
                    AiGateway.Answer answer = loadAndCache(key, source);
                    ownCall.complete(Optional.of(answer));
                    return answer;
                }
            } catch (SynapException e) {
                if (!aiRequest.hasDelivered()) {
                    ownCall.completeExceptionally(e);
                }
                throw e;
            } finally {
                inFlight.remove(key);
                ownCall.complete(cached);
            }
        }
        counters.cacheHits.increment();
        aiRequest.deliver(cached.get().text());
        return cached.get().asCached();
    }

    /** Waits for another thread's call, which is bounded by that call's timeouts. */
    private static Optional<AiGateway.Answer> awaitResult(
            CompletableFuture<Optional<AiGateway.Answer>> concurrentCall, AiRequest aiRequest)
            throws IOException, InterruptedException {
        // This means no deadline. The overflow is harmless, because deadlines are compared by subtraction.
        var _ = aiRequest.await(concurrentCall, System.nanoTime() + Long.MAX_VALUE);
        if (concurrentCall.isCompletedExceptionally()) {
            throw (SynapException) concurrentCall.exceptionNow();
        }
        return concurrentCall.resultNow();
    }

    private AiGateway.Answer loadAndCache(String key, Source source) throws IOException, InterruptedException {
        counters.cacheMisses.increment();
        AiGateway.Answer answer = source.load();
        if (!answer.truncated()) {
            answers.put(key, answer);
        }
        return answer;
    }

    long size() {
        answers.cleanUp();
        return answers.estimatedSize();
    }

    /** Clears the cache and returns the number of removed entries. */
    long clear() {
        long before = size();
        answers.invalidateAll();
        return before;
    }
}
