package io.synap.cli.logs;

import io.synap.cli.command.CliInvocation;
import io.synap.cli.command.CliParameter;
import io.synap.cli.command.PollDelay;
import io.synap.client.error.ClientFault;
import io.synap.client.error.IndeterminateException;
import io.synap.client.error.SynapClientException;
import io.synap.client.error.UnavailableException;
import io.synap.client.wire.Value;
import io.synap.protocol.error.ErrorCode;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * Sends the batches of {@code logs send}. Each has an id, by which the server recognizes a batch that is resent after a
 * lost reply. Confined to one run.
 */
final class LogBatchSender {
    static final CliParameter<Duration> RETRY_FOR = CliParameter.time(
                    "--retry-for TIME", "", "How long a failed batch is retried; default: 5m.")
            .withDefault(Duration.ofMinutes(5));

    private static final Duration RETRY_PAUSE = Duration.ofMillis(200);

    /** Limits resends after an unknown outcome, for example if the server is slower than the deadline. */
    private static final int RESENDS_MAX = 3;

    private final CliInvocation run;
    private final Map<String, Long> totals = new LinkedHashMap<>();

    LogBatchSender(CliInvocation run) {
        this.run = run;
    }

    /** Returns the line counts by outcome. */
    Map<String, Long> totals() {
        return totals;
    }

    /** Sends an empty batch to fail fast on a wrong address, project or credentials. */
    void probe() {
        sendWithBackpressure(List.of(), "");
    }

    void send(List<String> lines) {
        long retryNanos = run.get(RETRY_FOR).toNanos();
        String batchId = UUID.randomUUID().toString();
        long firstFailureNanos = 0;
        int resends = 0;
        for (boolean isFirst = true; ; isFirst = false) {
            try {
                sendWithBackpressure(lines, batchId);
                return;
            } catch (UnavailableException | IndeterminateException e) {
                long now = System.nanoTime();
                firstFailureNanos = isFirst ? now : firstFailureNanos;
                boolean isOutcomeUnknown = e instanceof IndeterminateException;
                if (e.is(ClientFault.INTERRUPTED)
                        || e.is(ClientFault.CLIENT_CLOSED)
                        || now - firstFailureNanos >= retryNanos
                        || (isOutcomeUnknown && resends == RESENDS_MAX)) {
                    throw e;
                }
                if (isOutcomeUnknown) {
                    resends++;
                    totals.merge("resent", (long) lines.size(), Long::sum);
                    run.output().note(e.code() + "; lines resent: " + lines.size());
                } else if (isFirst) {
                    run.output().note("waiting: " + e.detail());
                }
                PollDelay.sleep(RETRY_PAUSE);
            }
        }
    }

    /**
     * Sends one batch. While the server rejects it because the project's ingest backlog is full, retries without a time
     * limit.
     */
    private void sendWithBackpressure(List<String> lines, String batchId) {
        for (boolean isFirst = true; ; isFirst = false) {
            try {
                Value receipt = run.call(
                        "logs.ingest", run.request().texts("lines", lines).text("batch_id", batchId));
                Stream.of("accepted", "rejected", "cut")
                        .forEach(name -> totals.merge(name, receipt.get(name).integer(), Long::sum));
                return;
            } catch (SynapClientException e) {
                if (!e.is(ErrorCode.TOO_MANY_REQUESTS)) {
                    throw e;
                }
                if (isFirst) {
                    run.output().note("waiting: " + e.detail());
                }
                PollDelay.sleep(RETRY_PAUSE);
            }
        }
    }
}
