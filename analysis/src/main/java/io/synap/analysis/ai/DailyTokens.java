package io.synap.analysis.ai;

import io.synap.analysis.portion.Tokens;
import java.time.Clock;
import java.time.Duration;

/**
 * One provider's token quota for a UTC day. A call counts from its start with all that it may use, so parallel calls
 * cannot pass the limit together. Thread-safe.
 */
final class DailyTokens {
    /** What a call has been counted with at its start. */
    record Share(long day, long prompt, long tokens) {}

    private static final long DAY_MILLIS = Duration.ofDays(1).toMillis();

    private final long max;
    private final Clock clock;
    private long day;
    private long used;

    DailyTokens(long max, Clock clock) {
        this.max = max;
        this.clock = clock;
    }

    /** @throws Failure DAILY_LIMIT */
    Share take(Question question) {
        long prompt = Tokens.count(question.system)
                + question.messages.stream()
                        .mapToLong(each -> Tokens.count(each.text()))
                        .sum();
        return take(prompt, prompt + question.options.answerTokensMax());
    }

    private synchronized Share take(long prompt, long tokens) {
        long now = clock.millis();
        if (now / DAY_MILLIS != day) {
            day = now / DAY_MILLIS;
            used = 0;
        }
        if (used >= max) {
            throw new Failure(
                    Failure.Kind.DAILY_LIMIT,
                    "the provider has used its " + max
                            + " tokens of this day; try again after 00:00 UTC, or raise its daily_tokens_max",
                    Duration.ofMillis(DAY_MILLIS - now % DAY_MILLIS));
        }
        used += tokens;
        return new Share(day, prompt, tokens);
    }

    /** Counts the tokens of the answer in place of the share. They are estimated if the provider has reported none. */
    void answered(Share share, Ai.Answer answer) {
        long reported = answer.inputTokens() + answer.outputTokens();
        replace(share, reported > 0 ? reported : share.prompt() + Tokens.count(answer.text()));
    }

    /** For a call that the provider has not taken. */
    void giveBack(Share share) {
        replace(share, 0);
    }

    private synchronized void replace(Share share, long tokens) {
        if (share.day() == day) {
            used += tokens - share.tokens();
        }
    }
}
