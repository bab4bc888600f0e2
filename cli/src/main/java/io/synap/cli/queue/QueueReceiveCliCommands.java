package io.synap.cli.queue;

import io.synap.cli.command.CliCommand;
import io.synap.cli.command.CliInvocation;
import io.synap.cli.command.CliParameter;
import io.synap.cli.command.CliRequestBuilder;
import io.synap.cli.command.ExitCodes;
import io.synap.cli.command.PollDelay;
import io.synap.cli.output.CliEventLineBuilder;
import io.synap.cli.output.CliOutput;
import io.synap.cli.output.TableColumns;
import io.synap.client.SynapClient;
import io.synap.client.error.ClientFault;
import io.synap.client.error.SynapClientException;
import io.synap.client.wire.Value;
import io.synap.protocol.error.ErrorCode;
import java.time.Duration;
import java.util.List;

/** The commands that receive messages. Confined to one run. */
final class QueueReceiveCliCommands {
    private static final byte[] LINE_END = {'\n'};
    private static final long MESSAGES_MAX = 100;
    private static final Duration POLL_TIME = Duration.ofSeconds(10);
    private static final Duration RETRY_PAUSE = Duration.ofSeconds(1);

    private static final CliParameter<String> CONSUMER = CliParameter.text(
                    "--consumer NAME", "consumer", "Consumer name; default: cli.")
            .withDefault("cli");
    private static final CliParameter<Duration> LEASE =
            CliParameter.time("--lease TIME", "lease_ms", "Lease duration; default: the queue's setting.");
    private static final CliParameter<Boolean> RAW =
            CliParameter.flag("--raw", "", "Print only payloads, unchanged, one per line.");
    private static final CliParameter<Long> MAX = CliParameter.number(
                    "-n, --max N", "max", "Maximum number to receive; default: 1.")
            .withDefault(1L);
    private static final CliParameter<Long> COUNT =
            CliParameter.number("-n, --count N", "", "Stop after N messages.").withDefault(0L);
    private static final CliParameter<Boolean> FOLLOW = CliParameter.flag(
            "-f, --follow", "", "Wait for more messages until interrupted, and retry while the server is down.");

    private static final TableColumns MESSAGE_COLUMNS = new TableColumns("receipt", "priority")
            .column("delivery", "delivery_count")
            .flag("redelivered")
            .instant("lease until", "lease_deadline_ms")
            .optional("message key", "message_key")
            .optional("fairness key", "fairness_key")
            .column("headers", "headers", headers -> headers.members().isEmpty() ? Value.nothing() : headers)
            .column("payload");

    private final CliInvocation run;
    private final boolean isFollowing;
    private final SynapClient client;
    private final CliOutput output;

    private QueueReceiveCliCommands(CliInvocation run) {
        this.run = run;
        this.isFollowing = run.has(FOLLOW);
        this.client = run.client();
        this.output = run.output();
    }

    static CliCommand receive() {
        return new CliCommand(
                        "receive",
                        "Receive messages under a lease; then use ack, nack or reject. Exit code 1 if there is no"
                                + " message.")
                .with(QueueCliCommands.QUEUE)
                .with(CONSUMER, LEASE, RAW, MAX, CliInvocation.WAIT)
                .with(CliParameter.flag("--no-ack", "no_ack", "Acknowledge on delivery."))
                .calls(
                        "queue.receive",
                        (run, result) ->
                                printReceived(run, result.get("messages").elements()));
    }

    static CliCommand consume() {
        return new CliCommand(
                        "consume",
                        "Print and acknowledge messages until the queue is empty. Exit code 1 if there was no message.")
                .with(QueueCliCommands.QUEUE)
                .with(CONSUMER, LEASE, RAW, COUNT, FOLLOW)
                .runs(run -> new QueueReceiveCliCommands(run).consumeAll());
    }

    private static int printReceived(CliInvocation run, List<Value> messages) {
        if (run.has(RAW)) {
            messages.forEach(message -> printRaw(run.output(), message));
            run.output().flush();
        } else if (!messages.isEmpty() || run.output().isJson()) {
            MESSAGE_COLUMNS.print(run.output(), messages);
        }
        return messages.isEmpty() ? ExitCodes.NEGATIVE : ExitCodes.OK;
    }

    private static void printRaw(CliOutput output, Value message) {
        output.raw(message.get("payload").bytes());
        output.raw(LINE_END);
    }

    /**
     * Consumes until {@code --count} is reached (0 means no limit) or, unless following, the queue is empty. Returns
     * the exit code.
     */
    private int consumeAll() {
        long count = run.get(COUNT);
        long printed = 0;
        while (count == 0 || printed < count) {
            List<Value> messages = receiveBatch(count == 0 ? MESSAGES_MAX : Math.min(MESSAGES_MAX, count - printed));
            if (messages.isEmpty() && !isFollowing) {
                break;
            }
            if (!messages.isEmpty()) {
                printAndAcknowledge(messages);
                printed += messages.size();
            }
        }
        return printed == 0 && count == 0 && !isFollowing ? ExitCodes.NEGATIVE : ExitCodes.OK;
    }

    private List<Value> receiveBatch(long max) {
        CliRequestBuilder request = run.request().number("max", max);
        Duration wait = isFollowing ? POLL_TIME : Duration.ZERO;
        if (isFollowing) {
            request.number("wait_ms", wait.toMillis());
        }
        try {
            return CliInvocation.await(
                            client.within(run.deadline().plus(wait)).command("queue.receive", request.build()))
                    .get("messages")
                    .elements();
        } catch (SynapClientException e) {
            pauseOrRethrow(e);
            return List.of();
        }
    }

    /** Prints messages and then acknowledges them. */
    private void printAndAcknowledge(List<Value> messages) {
        boolean isPrinted = false;
        try {
            messages.forEach(this::print);
            output.flush();
            isPrinted = true;
        } finally {
            if (!isPrinted) {
                // Printing failed, so the messages are released for immediate redelivery.
                var _ = client.command(
                        "queue.nack", receipts(messages).flag("release", true).build());
            }
        }
        try {
            long refused = CliInvocation.await(
                            client.command("queue.ack", receipts(messages).build()))
                    .get("refused")
                    .integer();
            if (refused > 0) {
                output.note(refused + " could not be acknowledged and will be redelivered; is the lease too short?");
            }
        } catch (SynapClientException e) {
            pauseOrRethrow(e);
        }
    }

    private CliRequestBuilder receipts(List<Value> messages) {
        return run.argumentFields()
                .texts(
                        "receipts",
                        messages.stream()
                                .map(message -> message.get("receipt").text())
                                .toList());
    }

    /** Prints a message on one line: receipt, redelivery count, headers and payload. */
    private void print(Value message) {
        if (run.has(RAW)) {
            printRaw(output, message);
            return;
        }
        CliEventLineBuilder line = new CliEventLineBuilder(output.style())
                .time(message.get("published_ms"))
                .name(message.get("receipt"));
        if (message.get("delivery_count").integer() > 1) {
            line.detail("delivery", message.get("delivery_count"));
        } else if (!message.get("redelivered").isNull()
                && message.get("redelivered").flag()) {
            line.detail("redelivered", message.get("redelivered"));
        }
        message.get("headers").members().forEach(line::detail);
        output.styledEvent(message, line.content(message.get("payload")).toString());
    }

    /** Pauses before a retry if the failure is transient and the command is following. Otherwise rethrows it. */
    private void pauseOrRethrow(SynapClientException failure) {
        boolean isTemporary =
                failure.kind() == ErrorCode.Kind.UNAVAILABLE || failure.kind() == ErrorCode.Kind.INDETERMINATE;
        if (!isFollowing
                || !isTemporary
                || failure.is(ClientFault.INTERRUPTED)
                || failure.is(ClientFault.CLIENT_CLOSED)) {
            throw failure;
        }
        output.note(failure.code() + " " + failure.detail() + "; trying again");
        PollDelay.sleep(RETRY_PAUSE);
    }
}
