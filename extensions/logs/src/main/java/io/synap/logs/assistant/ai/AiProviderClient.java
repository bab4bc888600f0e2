package io.synap.logs.assistant.ai;

import io.synap.extension.http.HttpAndMailTransport;
import io.synap.extension.settings.AiSettings;
import io.synap.logs.store.AiCounters;
import java.io.IOException;
import java.time.Clock;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Calls one provider through the model's circuit breaker, and retries transient failures. Thread-safe. */
final class AiProviderClient {
    private static final Logger LOG = LoggerFactory.getLogger(AiProviderClient.class);

    /** A provider that asks for a longer wait is not tried again, so that the next one answers. */
    private static final long RETRY_AFTER_NANOS_MAX = TimeUnit.SECONDS.toNanos(10);

    private static final int OTHER_BREAKERS_MAX = 100;

    final AiSettings.Provider declared;

    /** That of the declared model. */
    private final AiCircuitBreaker main;

    /** Those of other models, so that the choice of one project cannot stop the others. Guarded by this. */
    private final LinkedHashMap<String, AiCircuitBreaker> others = new LinkedHashMap<>();

    /** That of the latest call. Guarded by this. */
    private AiCircuitBreaker latest;

    private final AiSettings settings;
    private final HttpAndMailTransport outboundTransport;
    private final AiCounters all;
    private final AiCounters.Calls counters;
    private final Clock clock;
    private final DailyTokenQuota daily;
    private final Random jitter = new Random(System.nanoTime());

    /** False once the provider has refused to report its tokens, and has then answered without that. */
    private volatile boolean reportsUsage = true;

    AiProviderClient(
            AiSettings.Provider declared,
            AiSettings settings,
            HttpAndMailTransport outboundTransport,
            AiCounters all,
            Clock clock) {
        this.declared = declared;
        this.settings = settings;
        this.outboundTransport = outboundTransport;
        this.all = all;
        this.clock = clock;
        daily = new DailyTokenQuota(declared.dailyTokensMax(), clock);
        main = newBreaker(declared.name());
        latest = main;
        counters = all.of(declared.name());
        counters.breakerState = this::state;
    }

    private AiCircuitBreaker newBreaker(String name) {
        return new AiCircuitBreaker(name, settings.breakerFailures(), settings.breakerOpen(), clock);
    }

    /** The model that was not used for the longest time loses its breaker first. */
    private synchronized AiCircuitBreaker breakerOf(String model) {
        if (model.equals(declared.model())) {
            latest = main;
        } else {
            latest = others.computeIfAbsent(model, _ -> newBreaker(declared.name() + ":" + model));
            others.putLast(model, latest);
            if (others.size() > OTHER_BREAKERS_MAX) {
                others.pollFirstEntry();
            }
        }
        return latest;
    }

    /** That of the declared model, and those of other models whose last call has failed. */
    synchronized List<AiCircuitBreaker.Status> breakers() {
        return Stream.concat(
                        Stream.of(main.status()),
                        others.values().stream().map(AiCircuitBreaker::status).filter(each -> each.failures() > 0))
                .toList();
    }

    /** Open if any breaker is. A model that no project uses any more stays half open, so only the latest counts for that. */
    private String state() {
        return breakers().stream().anyMatch(each -> each.retryInMs() > 0)
                ? "open"
                : latest.status().state();
    }

    synchronized void resetBreakers() {
        main.reset();
        others.clear();
        latest = main;
    }

    /** @throws AiProviderFailure of the last attempt */
    AiGateway.Answer generate(String model, AiRequest question) throws IOException, InterruptedException {
        long deadline = System.nanoTime() + settings.timeout().toNanos();
        AiCircuitBreaker breaker = breakerOf(model);
        boolean asksUsage = reportsUsage;
        for (int attempt = 1; ; attempt++) {
            try {
                AiGateway.Answer answer = attempt(breaker, model, question, deadline, asksUsage);
                if (!asksUsage) {
                    reportsUsage = false;
                }
                return answer;
            } catch (AiProviderFailure e) {
                if (asksUsage && e.refusesUsage() && !question.hasDelivered()) {
                    asksUsage = false;
                    continue;
                }
                long backoff = settings.retryDelay().toNanos() << (attempt - 1);
                long asked = e.retryAfter.toNanos();
                long resume = System.nanoTime() + asked + jitter.nextLong(backoff / 2, backoff + 1);
                if (!e.kind.mayPass
                        || question.hasDelivered()
                        || attempt >= settings.attempts()
                        || breaker.isOpen()
                        || asked > RETRY_AFTER_NANOS_MAX
                        || resume - deadline >= 0) {
                    throw e;
                }
                var _ = question.await(new CompletableFuture<>(), resume);
            }
        }
    }

    private AiGateway.Answer attempt(
            AiCircuitBreaker breaker, String model, AiRequest question, long deadline, boolean asksUsage)
            throws IOException, InterruptedException {
        long call;
        try {
            call = breaker.acquirePermit();
        } catch (AiProviderFailure e) {
            counters.count("breaker_open");
            throw e;
        }
        long start = System.nanoTime();
        String status = "cancelled";
        try {
            AiGateway.Answer answer = withinDailyTokens(model, question, deadline, asksUsage);
            breaker.succeeded(call);
            status = "ok";
            return answer;
        } catch (AiProviderFailure e) {
            status = e.kind.name().toLowerCase(Locale.ROOT);
            boolean isFault =
                    e.kind != AiProviderFailure.Kind.REFUSED && e.kind != AiProviderFailure.Kind.DAILY_LIMIT;
            if (isFault && breaker.failed(call, String.valueOf(e.getMessage()))) {
                // Without the provider's words, which can quote a prompt.
                LOG.warn("the circuit breaker of the AI provider {} has opened: {}", declared.name(), status);
            }
            throw e;
        } finally {
            breaker.releasePermit(call);
            counters.count(status);
            all.durations.accept(declared.name(), TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - start));
        }
    }

    /** A call that breaks or is cancelled keeps its share, because the provider reports its tokens only at the end. */
    private AiGateway.Answer withinDailyTokens(String model, AiRequest question, long deadline, boolean asksUsage)
            throws IOException, InterruptedException {
        AiHttpExchange exchange = new AiHttpExchange(declared, settings, outboundTransport, clock, question, deadline);
        DailyTokenQuota.Reservation share = daily.reserve(question);
        try {
            AiGateway.Answer answer = ChatModelCall.generate(declared, model, question, exchange, counters, asksUsage);
            daily.answered(share, answer);
            return answer;
        } finally {
            if (!exchange.mayBeBilled()) {
                daily.refund(share);
            }
        }
    }
}
