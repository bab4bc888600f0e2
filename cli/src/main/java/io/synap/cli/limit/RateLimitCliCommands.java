package io.synap.cli.limit;

import io.synap.cli.command.CliCommandGroup;
import io.synap.cli.command.CliParameter;
import io.synap.cli.command.CliResultPrinter;

/** The CLI commands for rate limiters. Stateless. */
public final class RateLimitCliCommands {
    private RateLimitCliCommands() {}

    public static CliCommandGroup group() {
        CliCommandGroup limit = new CliCommandGroup("limit", "Use rate limiters.");
        limit.command("take", "Take tokens from a rate limiter. Exit code 1 if the limit is exceeded.")
                .with(CliParameter.text("KEY", "key", "The name of the limiter, such as login:ann."))
                .with(CliParameter.number("--rate N", "rate", "Tokens per period.")
                        .required())
                .with(CliParameter.time("--period TIME", "period_ms", "Refill period, such as 1m; default: 1s."))
                .with(CliParameter.number("--burst N", "burst", "Burst size; default: the value of --rate."))
                .with(CliParameter.number("--quantity N", "quantity", "Cost in tokens; default: 1."))
                .calls(
                        "limit.take",
                        CliResultPrinter.result()
                                .okIf(decision -> decision.get("allowed").flag()));
        return limit;
    }
}
