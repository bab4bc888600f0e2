package io.synap.cli.job;

import io.synap.cli.command.CliInvocation;
import io.synap.cli.command.CliParameter;
import io.synap.cli.command.CliRequestBuilder;
import io.synap.cli.command.CliResultPrinter;
import io.synap.cli.command.ExitCodes;
import io.synap.cli.output.JsonValueParser;
import io.synap.cli.output.PlainTextFormatter;
import io.synap.cli.output.TableColumns;
import io.synap.client.job.BlockingJobs;
import io.synap.client.job.JobFailedException;
import io.synap.client.job.JobRun;
import io.synap.client.job.JobTimeoutException;
import io.synap.client.job.Jobs;
import io.synap.client.job.RunOptions;
import io.synap.client.queue.WaitingReason;
import io.synap.client.wire.Value;
import io.synap.protocol.text.Times;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;

/** The job commands of the CLI that do more than print the reply to one request. Stateless. */
final class JobCliActions {
    static final CliParameter<String> PAYLOAD = CliParameter.json("--payload JSON", "payload", "The job's payload.");
    static final CliParameter<Duration> DELAY = CliParameter.time("--delay TIME", "delay_ms", "Delivery delay.");
    static final CliParameter<String> KEY =
            CliParameter.text("--once KEY", "key", "Idempotency key: publish nothing if a job with this key is known.");
    static final CliParameter<String> RUN_AT = CliParameter.text(
            "--run-at TIME", "", "When to run, in local time unless it has a zone: " + Times.FUTURE_EXAMPLES + ".");
    static final CliParameter<String> REPLACE =
            CliParameter.text("--replace KEY", "key", "Replace the waiting job with this key, and restart the delay.");
    static final CliParameter<Duration> DELAY_MAX = CliParameter.time(
            "--delay-max TIME", "delay_ms_max", "With --replace: maximum total delay since the first replaced job.");
    static final CliParameter<Long> PRIORITY =
            CliParameter.number("--priority NUMBER", "priority", "From 0 to 9; 9 is delivered first.");
    static final CliParameter<String> ORDERING_KEY = CliParameter.text(
            "--ordering-key KEY", "ordering_key", "Jobs with the same key run in order, one at a time.");
    static final CliParameter<String> FAIRNESS_KEY = CliParameter.text(
            "--fairness-key KEY", "fairness_key", "The job's group, such as a tenant. Groups take turns.");
    static final CliParameter<String> CORRELATION_ID =
            CliParameter.text("--correlation-id ID", "correlation_id", "Correlation ID.");
    static final CliParameter<String> CAUSATION_ID =
            CliParameter.text("--causation-id ID", "causation_id", "Causation ID.");
    static final CliParameter<Duration> WAIT =
            CliParameter.time("--wait TIME", "", "Wait up to this time for the job, and print its result instead.");
    static final CliParameter<Duration> TIMEOUT = CliParameter.time(
                    "--timeout TIME", "", "How long to wait; default: 1m.")
            .withDefault(Duration.ofMinutes(1));

    static final CliResultPrinter PRINT_RUN_ID =
            CliResultPrinter.done(run -> run.get("id").text());

    private static final TableColumns WORKER_COLUMNS =
            new TableColumns("consumer", "in_flight", "prefetch").instant("connected", "connected_ms");

    private JobCliActions() {}

    static int run(CliInvocation invocation) {
        if (invocation.has(KEY) && invocation.has(REPLACE)) {
            throw invocation.usageError("--once and --replace exclude each other");
        }
        if (!invocation.has(WAIT)) {
            CliRequestBuilder request = invocation.request();
            runAt(invocation).ifPresent(time -> request.number("run_at_ms", Math.max(0, time.toEpochMilli())));
            if (invocation.has(REPLACE)) {
                request.flag("replace", true);
            }
            return PRINT_RUN_ID.print(invocation, invocation.call("jobs.run", request));
        }
        String payload = invocation.find(PAYLOAD).orElse("{}");
        return printEnd(
                invocation,
                jobs -> jobs.runAndWait(
                        invocation.firstArgument(), payload, runOptions(invocation), invocation.get(WAIT)));
    }

    private static RunOptions runOptions(CliInvocation invocation) {
        RunOptions options = RunOptions.none();
        options = invocation.find(KEY).map(options::key).orElse(options);
        options = invocation.find(DELAY).map(options::delay).orElse(options);
        options = invocation.has(REPLACE) ? options.key(invocation.get(REPLACE)).replace() : options;
        options = invocation.find(DELAY_MAX).map(options::delayMax).orElse(options);
        options = runAt(invocation).map(options::runAt).orElse(options);
        options = invocation.has(PRIORITY) ? options.priority(Math.toIntExact(invocation.get(PRIORITY))) : options;
        options = invocation.find(ORDERING_KEY).map(options::orderingKey).orElse(options);
        options = invocation.find(FAIRNESS_KEY).map(options::fairnessKey).orElse(options);
        options = invocation.find(CORRELATION_ID).map(options::correlationId).orElse(options);
        return invocation.find(CAUSATION_ID).map(options::causationId).orElse(options);
    }

    private static Optional<Instant> runAt(CliInvocation invocation) {
        try {
            return invocation
                    .find(RUN_AT)
                    .map(text -> Times.parseFuture(text, ZonedDateTime.now(ZoneId.systemDefault())));
        } catch (IllegalArgumentException e) {
            throw invocation.usageError("--run-at: " + e.getMessage());
        }
    }

    static int await(CliInvocation invocation) {
        return printEnd(invocation, jobs -> jobs.waitFor(invocation.firstArgument(), invocation.get(TIMEOUT)));
    }

    /** Prints the result of a job, or in JSON format the whole run. */
    private static int printEnd(CliInvocation invocation, Function<BlockingJobs<String, String>, JobRun<String>> wait) {
        try {
            JobRun<String> run = wait.apply(invocation.client().jobs().blocking());
            if (invocation.output().isJson() || run.result().isPresent()) {
                invocation
                        .output()
                        .value(JsonValueParser.parse(run.toJson()), run.result().orElse(""));
            }
            return ExitCodes.OK;
        } catch (JobFailedException e) {
            if (invocation.output().isJson()) {
                invocation.output().result(JsonValueParser.parse(e.run().toJson()));
            }
            invocation.output().note(PlainTextFormatter.escaped(String.valueOf(e.getMessage()), /* keepLines= */ true));
            return ExitCodes.NEGATIVE;
        } catch (JobTimeoutException e) {
            invocation
                    .output()
                    .note(e.getMessage()
                            + (e.getCause() == null ? "" : ": " + e.getCause().getMessage()));
            return ExitCodes.INDETERMINATE;
        }
    }

    static int printCancel(CliInvocation invocation, Value run) {
        String status = run.get("status").textIfAny().orElse("");
        // A client that may not read the type's runs gets no status.
        boolean isCancelled = status.isEmpty() || status.equals("cancelled");
        invocation.output().done(run, isCancelled ? "OK" : "The job has already ended: " + status);
        return isCancelled ? ExitCodes.OK : ExitCodes.NEGATIVE;
    }

    /** Prints a type or a run. Only the JSON format has the stored name of the type's queue. */
    static int printDetails(CliInvocation invocation, Value reply) {
        Map<String, Value> shown = new LinkedHashMap<>(reply.members());
        if (!invocation.output().isJson()) {
            shown.remove("queue");
            WaitingReason.of(reply)
                    .ifPresent(reason -> shown.put("waiting_reason", new Value.Text(explain(reason, reply))));
        }
        return CliResultPrinter.result().print(invocation, new Value.Structure(shown));
    }

    private static String explain(WaitingReason reason, Value run) {
        Value runAt = run.get("run_at_ms");
        return reason.text() + ": "
                + switch (reason) {
                    case DELAY ->
                        "it is delayed" + (runAt.isNull() ? "" : " until " + TableColumns.timestamp(runAt.integer()));
                    case PAUSED -> "the queue of its type is paused";
                    case PREDECESSOR -> "the job with the same key is still running";
                    case ORDERING_KEY -> "an earlier job with its ordering key has not ended";
                    case FAIRNESS_LIMIT -> "its fairness key has reached fairness_in_flight_max";
                    case IN_FLIGHT_LIMIT -> "its type has reached in_flight_max";
                    case RATE_LIMIT -> "its type has reached rate_max";
                    case NO_WORKER -> "no worker is connected";
                    case BACKLOG -> "the workers are busy with other jobs";
                };
    }

    static int listWorkers(CliInvocation invocation) {
        // This reports an unknown type as such, and not as a missing queue.
        String type = invocation.call("jobs.get_type").get("type").text();
        Value stats = invocation.call("queue.stats", new CliRequestBuilder().text("queue", Jobs.queueOf(type)));
        return CliResultPrinter.rows("workers", WORKER_COLUMNS).print(invocation, stats);
    }
}
