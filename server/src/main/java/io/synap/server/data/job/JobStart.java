package io.synap.server.data.job;

import static io.synap.extension.command.JobRunFields.CAUSATION_ID;
import static io.synap.extension.command.JobRunFields.CORRELATION_ID;
import static io.synap.extension.command.JobRunFields.DELAY_MS;
import static io.synap.extension.command.JobRunFields.FAIRNESS_KEY;
import static io.synap.extension.command.JobRunFields.KEY;
import static io.synap.extension.command.JobRunFields.ORDERING_KEY;
import static io.synap.extension.command.JobRunFields.PRIORITY;
import static io.synap.extension.command.JobRunFields.RUN_AT_MS;
import static io.synap.extension.command.JobRunFields.SCHEDULE;
import static io.synap.extension.command.JobRunFields.TICK_MS;
import static io.synap.server.data.job.JobRunDescriptors.DELAY_MS_MAX;
import static io.synap.server.data.job.JobRunDescriptors.REPLACE;

import io.synap.extension.command.ExtensionRequest;
import io.synap.extension.command.ResourceIds;
import io.synap.extension.storage.JobStorageNames;
import io.synap.extension.text.TextTruncation;
import io.synap.protocol.command.Field;
import io.synap.server.core.dispatch.CommandCall;
import io.synap.server.core.dispatch.IntegerArguments;
import io.synap.server.core.security.OperationRequester;
import io.synap.server.core.value.JsonObjectReader;
import java.nio.charset.StandardCharsets;
import java.util.Objects;
import java.util.function.Supplier;

/**
 * The validated arguments of {@code jobs.run}, without the payload. Immutable. An empty text means no value.
 *
 * @param hasChosenId whether the id follows from a key or a tick, so that it is the same for a repeated start
 */
record JobStart(
        String type,
        String id,
        boolean hasChosenId,
        JobOrigin origin,
        String correlationId,
        String causationId,
        Delivery delivery) {
    /**
     * When and in which order the job is delivered.
     *
     * @param priority negative for the default of the queue
     * @param delayMillisMax 0 for no limit
     */
    record Delivery(
            long delayMillis,
            int priority,
            String orderingKey,
            String fairnessKey,
            boolean replaces,
            long delayMillisMax) {
        private static Delivery parse(JsonObjectReader fields, long nowMillis) {
            fields.refuseBoth(DELAY_MS, RUN_AT_MS);
            long delayMillis = fields.has(RUN_AT_MS)
                    ? IntegerArguments.inRange(fields, RUN_AT_MS, 0, nowMillis + DELAY_MS.max()) - nowMillis
                    : IntegerArguments.inRange(fields, DELAY_MS, 0);
            boolean replaces = fields.flag(REPLACE);
            if (replaces && !fields.has(KEY)) {
                throw JsonObjectReader.invalid("'replace' needs 'key'");
            }
            if (!replaces && fields.has(DELAY_MS_MAX)) {
                throw JsonObjectReader.invalid("'delay_ms_max' needs 'replace'");
            }
            return new Delivery(
                    Math.max(0, delayMillis),
                    fields.has(PRIORITY) ? (int) IntegerArguments.inRange(fields, PRIORITY) : -1,
                    boundedText(fields, ORDERING_KEY),
                    boundedText(fields, FAIRNESS_KEY),
                    replaces,
                    fields.has(DELAY_MS_MAX) ? IntegerArguments.inRange(fields, DELAY_MS_MAX) : 0);
        }

        private static String boundedText(JsonObjectReader fields, Field field) {
            String text = fields.textOrNull(field);
            if (text != null && (text.isEmpty() || text.getBytes(StandardCharsets.UTF_8).length > field.max())) {
                throw JsonObjectReader.invalid("'" + field + "' must have 1 to " + field.max() + " bytes");
            }
            return Objects.requireNonNullElse(text, "");
        }
    }

    /**
     * @param nowMillis in milliseconds since 1970
     * @param randomKey supplies the end of the id of a job without a key
     */
    static JobStart parse(CommandCall call, String type, long nowMillis, Supplier<String> randomKey) {
        JsonObjectReader fields = call.payload();
        OperationRequester recipient = recipient(call);
        JobOrigin origin = new JobOrigin(
                nowMillis,
                recipient,
                Objects.requireNonNullElse(fields.textOrNull(SCHEDULE), ""),
                fields.integer(TICK_MS, 0),
                /* hasFinalError= */ false);
        String key = fields.textOrNull(KEY);
        if (key != null && !ResourceIds.isId(key)) {
            throw JsonObjectReader.invalid(
                    "key has 1 to 64 letters, digits and ._-, and starts with a letter or a digit");
        }
        String id = origin.tickMillis() == 0
                ? type + ":" + (key == null ? randomKey.get() : key)
                : JobStorageNames.idOfTick(type, origin.schedule(), origin.tickMillis());
        String header = TextTruncation.line(String.join(", ", call.requestHeaders("x-correlation-id")));
        String correlationId = line(fields, CORRELATION_ID, header.isEmpty() ? recipient.requestId() : header);
        return new JobStart(
                type,
                id,
                key != null || origin.tickMillis() != 0,
                origin,
                correlationId.isEmpty() ? id : correlationId,
                line(fields, CAUSATION_ID, recipient.requestId()),
                Delivery.parse(fields, nowMillis));
    }

    /** The server's own client starts jobs for other clients, whose rooms it has authorized. */
    private static OperationRequester recipient(CommandCall call) {
        OperationRequester requester = call.checkedRequester();
        return JobCommandContext.isFromServer(call)
                ? new OperationRequester(
                        requester.requestId(),
                        requester.userId(),
                        requester.hasRequestRoom() && call.payload().flag(JobRunDescriptors.REQUEST_ROOM))
                : requester;
    }

    private static String line(JsonObjectReader fields, Field field, String defaultValue) {
        String text = fields.textOrNull(field);
        return text == null ? defaultValue : ExtensionRequest.checkLine(field.name(), text);
    }
}
