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
    /** The heap of an entry beside its text. */
    private static final int ENTRY_BYTES = 512;

    interface Source {
        AiGateway.Answer ask() throws IOException, InterruptedException;
    }

    private final Cache<String, AiGateway.Answer> answers;
    private final AiCounters counters;

    /** One for each thread that asks a provider. The result is empty if its caller has left. */
    private final Map<String, CompletableFuture<Optional<AiGateway.Answer>>> running = new ConcurrentHashMap<>();

    AiResponseCache(AiSettings settings, AiCounters counters, Clock clock) {
        this.counters = counters;
        // Caffeine has one bound. With this least weight it bounds the number of entries too.
        long least = settings.cacheBytesMax() / Math.max(1, settings.cacheEntriesMax());
        answers = Caffeine.newBuilder()
                .maximumWeight(least * settings.cacheEntriesMax())
                .weigher((String _, AiGateway.Answer answer) ->
                        (int) Math.max(least, ENTRY_BYTES + 2L * answer.text().length()))
                .expireAfterWrite(settings.cacheAge())
                .ticker(() -> TimeUnit.MILLISECONDS.toNanos(clock.millis()))
                .executor(Runnable::run)
                .build();
        counters.cacheEntries = this::size;
    }

    /** Delivers an answer that another call has got as one piece. */
    AiGateway.Answer get(LogProjectDefinition project, List<String> order, AiRequest question, Source source)
            throws IOException, InterruptedException {
        int tokens = question.options.answerTokensMax();
        String key = SnakeCaseJson.digest(
                project.id(), project.createdMillis(), order, question.system, question.messages, tokens);
        if (question.options.fresh()) {
            return keep(key, source);
        }
        Optional<AiGateway.Answer> known = Optional.ofNullable(answers.getIfPresent(key));
        while (known.isEmpty()) {
            CompletableFuture<Optional<AiGateway.Answer>> own = new CompletableFuture<>();
            CompletableFuture<Optional<AiGateway.Answer>> other = running.putIfAbsent(key, own);
            if (other != null) {
                known = resultOf(other, question);
                continue;
            }
            try {
                // Another call can have ended since the first look.
                known = Optional.ofNullable(answers.getIfPresent(key));
                if (known.isEmpty()) {
                    AiGateway.Answer answer = keep(key, source);
                    own.complete(Optional.of(answer));
                    return answer;
                }
            } catch (SynapException e) {
                if (!question.hasDelivered()) {
                    own.completeExceptionally(e);
                }
                throw e;
            } finally {
                running.remove(key);
                own.complete(known);
            }
        }
        counters.cacheHits.increment();
        question.deliver(known.get().text());
        return known.get().again();
    }

    /** The timeouts of the other call end the wait. */
    private static Optional<AiGateway.Answer> resultOf(
            CompletableFuture<Optional<AiGateway.Answer>> other, AiRequest question)
            throws IOException, InterruptedException {
        var _ = question.await(other, System.nanoTime() + Long.MAX_VALUE);
        if (other.isCompletedExceptionally()) {
            throw (SynapException) other.exceptionNow();
        }
        return other.resultNow();
    }

    private AiGateway.Answer keep(String key, Source source) throws IOException, InterruptedException {
        counters.cacheMisses.increment();
        AiGateway.Answer answer = source.ask();
        if (!answer.truncated()) {
            answers.put(key, answer);
        }
        return answer;
    }

    long size() {
        answers.cleanUp();
        return answers.estimatedSize();
    }

    /** Returns how many answers it had. */
    long clear() {
        long before = size();
        answers.invalidateAll();
        return before;
    }
}
