package io.synap.logs.assistant.ai;

import io.synap.extension.tokenbudget.LlmTokenEstimator;
import java.time.Clock;
import java.time.Duration;

/**
 * One provider's token quota for a UTC day. A call counts from its start with all that it may use, so parallel calls
 * cannot pass the limit together. Thread-safe.
 */
final class DailyTokenQuota {
    /** The tokens reserved at the start of a call. */
    record Reservation(long day, long prompt, long tokens) {}

    private static final long DAY_MILLIS = Duration.ofDays(1).toMillis();

    private final long max;
    private final Clock clock;
    private long day;
    private long used;

    DailyTokenQuota(long max, Clock clock) {
        this.max = max;
        this.clock = clock;
    }

    /** @throws AiProviderFailure DAILY_LIMIT */
    Reservation reserve(AiRequest question) {
        long prompt = LlmTokenEstimator.count(question.system)
                + question.messages.stream()
                        .mapToLong(each -> LlmTokenEstimator.count(each.text()))
                        .sum();
        return reserve(prompt, prompt + question.options.answerTokensMax());
    }

    private synchronized Reservation reserve(long prompt, long tokens) {
        long now = clock.millis();
        if (now / DAY_MILLIS != day) {
            day = now / DAY_MILLIS;
            used = 0;
        }
        if (used >= max) {
            throw new AiProviderFailure(
                    AiProviderFailure.Kind.DAILY_LIMIT,
                    "the provider has used its " + max
                            + " tokens of this day; try again after 00:00 UTC, or raise its daily_tokens_max",
                    Duration.ofMillis(DAY_MILLIS - now % DAY_MILLIS));
        }
        used += tokens;
        return new Reservation(day, prompt, tokens);
    }

    /** Counts the tokens of the answer in place of the share. They are estimated if the provider has reported none. */
    void answered(Reservation share, AiGateway.Answer answer) {
        long reported = answer.inputTokens() + answer.outputTokens();
        replace(share, reported > 0 ? reported : share.prompt() + LlmTokenEstimator.count(answer.text()));
    }

    /** For a call that the provider has not taken. */
    void refund(Reservation share) {
        replace(share, 0);
    }

    private synchronized void replace(Reservation share, long tokens) {
        if (share.day() == day) {
            used += tokens - share.tokens();
        }
    }
}
