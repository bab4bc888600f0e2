package io.synap.cli.queue;

import io.synap.cli.command.CliCommand;
import io.synap.cli.command.CliInvocation;
import io.synap.cli.command.CliParameter;
import io.synap.cli.command.CliRequestBuilder;
import io.synap.cli.command.CliResultPrinter;
import io.synap.cli.command.DeadLetterCliActions;
import io.synap.cli.output.CliResultBuilder;
import io.synap.cli.output.JsonValueFormatter;
import io.synap.cli.output.JsonValueParser;
import io.synap.client.wire.Value;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** The commands on dead letters that take several requests. Stateless. */
final class QueueDeadLetterCliCommands {
    private static final int PAGE_LETTERS = 500;

    private static final CliParameter<String> PAYLOAD = CliParameter.content(
            "PAYLOAD", "", "The payload of the copy: text, - for standard input, or @FILE for a file.");
    private static final CliParameter<Boolean> REMOVE =
            CliParameter.flag("--remove", "", "Remove the dead letter after the copy is published.");

    private QueueDeadLetterCliCommands() {}

    static CliCommand copy() {
        return new CliCommand(
                        "copy",
                        "Publish an edited copy of a dead letter, with its priority, ordering key, fairness key and"
                                + " text headers. For a job, start another job of its type with this JSON payload.")
                .with(QueueCliCommands.QUEUE, QueueCliCommands.ID, PAYLOAD, REMOVE)
                .runs(QueueDeadLetterCliCommands::publishCopy);
    }

    static CliCommand purge() {
        return new CliCommand(
                        "purge", "Remove all dead letters, or those that match the options.", QueueCliCommands.QUEUE)
                .with(DeadLetterCliActions.FILTER)
                .runs(run -> CliResultPrinter.count("purged", "Removed", "dead letter")
                        .print(
                                run,
                                DeadLetterCliActions.hasFilter(run)
                                        ? removeMatching(run)
                                        : run.call("queue.purge", run.request().text("scope", "dead"))))
                .confirm("Remove dead letters of queue '%s'?");
    }

    private static int publishCopy(CliInvocation run) {
        byte[] payload = run.content(run.get(PAYLOAD));
        Value letter = run.call("queue.deadget");
        Optional<String> jobType = run.call("queue.stats", run.fieldOf(QueueCliCommands.QUEUE))
                .get("job_type")
                .textIfAny();
        int exitCode = jobType.isPresent()
                ? startJob(run, jobType.get(), jobPayload(letter, payload))
                : publish(run, letter, payload);
        if (run.has(REMOVE)) {
            Value removal = run.call(
                    "queue.remove",
                    run.fieldOf(QueueCliCommands.QUEUE).texts("dead_ids", List.of(run.get(QueueCliCommands.ID))));
            if (removal.get("done").integer() == 0) {
                run.output().note("the original is no longer a dead letter, so it was not removed");
            }
        }
        return exitCode;
    }

    /** The message of a job wraps its payload. An edited copy of that whole message has the id of the job. */
    private static String jobPayload(Value letter, byte[] edited) {
        String document = new String(edited, StandardCharsets.UTF_8);
        if (!(JsonValueParser.parse(document) instanceof Value.Structure)) {
            return document;
        }
        // Unlike the parsed value, this keeps the digits of each number.
        Value fields = new Value.Json(document.strip());
        Value jobId = letter.get("headers").get("job_id");
        boolean isWholeMessage = !jobId.isNull()
                && fields.members().containsKey("payload")
                && fields.get("id") instanceof Value.Text id
                && id.value().equals(jobId.text());
        return isWholeMessage ? JsonValueFormatter.of(fields.get("payload")) : document;
    }

    private static int startJob(CliInvocation run, String type, String payload) {
        CliRequestBuilder job = new CliRequestBuilder().text("type", type).json("payload", payload);
        return CliResultPrinter.done(result -> "job " + result.get("id").text()).print(run, run.call("jobs.run", job));
    }

    private static int publish(CliInvocation run, Value letter, byte[] payload) {
        Map<String, String> headers = new LinkedHashMap<>();
        letter.get("headers").members().forEach((name, value) -> headers.put(name, value.text()));
        CliRequestBuilder copy = run.fieldOf(QueueCliCommands.QUEUE)
                .bytes("payload", payload)
                .number("priority", letter.get("priority").integer())
                .texts("headers", headers);
        // The message key stays with the dead letter, of which the copy would otherwise be a duplicate.
        for (String key : List.of("ordering_key", "fairness_key")) {
            if (!letter.get(key).isNull()) {
                copy.bytes(key, letter.get(key).bytes());
            }
        }
        return CliResultPrinter.done(
                        result -> "message " + result.get("message_id").text())
                .print(run, run.call("queue.publish", copy));
    }

    private static Value removeMatching(CliInvocation run) {
        long removed = 0;
        Optional<String> cursor = Optional.empty();
        do {
            CliRequestBuilder request = run.request().number("limit", PAGE_LETTERS);
            cursor.ifPresent(at -> request.text("cursor", at));
            Value page = run.call("queue.dead", request);
            List<String> ids = page.get("data").elements().stream()
                    .map(letter -> letter.get("message_id").text())
                    .toList();
            if (!ids.isEmpty()) {
                removed += run.call("queue.remove", run.argumentFields().texts("dead_ids", ids))
                        .get("done")
                        .integer();
            }
            cursor = page.get("metadata").get("cursor").textIfAny();
        } while (cursor.isPresent());
        return new CliResultBuilder()
                .flag("success", true)
                .number("purged", removed)
                .build();
    }
}
