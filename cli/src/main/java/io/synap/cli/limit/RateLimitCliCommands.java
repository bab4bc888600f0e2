package io.synap.cli.limit;

import io.synap.cli.command.CliCommandGroup;
import io.synap.cli.command.CliParameter;
import io.synap.cli.command.CliResultPrinter;

/** The commands on rate limiters. Stateless. */
public final class RateLimitCliCommands {
    private RateLimitCliCommands() {}

    public static CliCommandGroup group() {
        CliCommandGroup limit = new CliCommandGroup("limit", "Limit how often something happens.");
        limit.command("take", "Ask whether something is allowed once more. Exit code 1 if it is not.")
                .with(CliParameter.text("KEY", "key", "The name of the limiter, such as login:ann."))
                .with(CliParameter.number("--rate N", "rate", "How many times in each period.")
                        .required())
                .with(CliParameter.time("--period TIME", "period_ms", "Such as 1m; default: 1s."))
                .with(CliParameter.number("--burst N", "burst", "How many times at once; default: as --rate."))
                .with(CliParameter.number("--quantity N", "quantity", "How many times it counts; default: 1."))
                .calls(
                        "limit.take",
                        CliResultPrinter.result()
                                .okIf(taken -> taken.get("allowed").flag()));
        return limit;
    }
}
