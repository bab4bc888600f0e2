package io.synap.server.core.dispatch;

import static io.synap.protocol.command.Field.field;
import static io.synap.protocol.command.Field.flag;
import static io.synap.protocol.command.Field.integer;
import static io.synap.protocol.command.Field.map;
import static io.synap.protocol.command.Field.string;
import static io.synap.protocol.command.FieldSchema.optional;
import static io.synap.protocol.command.FieldSchema.type;
import static io.synap.protocol.command.JsonType.INTEGER;
import static io.synap.protocol.command.JsonType.STRING;
import static io.synap.protocol.command.JsonType.anyOf;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.protocol.command.CommandFamily;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.CommandTrait;
import io.synap.protocol.command.CommonCommandFields;
import io.synap.protocol.command.FieldSchema;
import io.synap.protocol.command.JsonType;
import io.synap.protocol.command.Permission;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.oplog.IdempotencySessionId;
import io.synap.server.core.logging.RequestIdGenerator;
import io.synap.server.core.node.IdempotencySequencer;
import io.synap.server.core.node.RequestAttempt;
import io.synap.server.core.security.OperationRequester;
import io.synap.server.core.tracing.RequestTracer;
import io.synap.server.core.value.JsonObjectReader;
import io.synap.server.core.value.JsonResultEncoder;
import io.synap.server.core.value.LargeValueBody;
import io.synap.server.core.value.ResultEncoder;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import org.jspecify.annotations.Nullable;

/**
 * The JSON object around a command's result: {@code {success, request_id, payload, error, code}}, over HTTP and
 * WebSockets. Stateless.
 */
public final class CommandEnvelope {
    private static final byte[] SUCCESS_SUFFIX = ",\"error\":null,\"code\":null".getBytes(StandardCharsets.US_ASCII);
    private static final int REQUEST_ID_CHARS_MAX = 256;

    /** The fields of a request. */
    public static final FieldSchema REQUEST = type(
            "Command",
            string(
                    "command",
                    "The name of the command, as in x-synap-command of the other operations. command.list returns all"
                            + " names."),
            optional(
                    map("payload", JsonType.ANY, "The arguments of the command."),
                    field("request_id", anyOf(STRING, INTEGER), "The id of the request, which the response repeats."),
                    flag(
                            "generated_id",
                            "The client has made up request_id, so no room or correlation id is derived from it."),
                    string(
                            "session",
                            "32 hexadecimal digits that the client chooses. In a session, a repeated request is"
                                    + " executed once."),
                    integer("number", "The number of the request in the session, from 1."),
                    integer(
                            "answered_below",
                            "The client has received the responses to all requests with a lower number."),
                    integer("attempt", "How often the client has sent this request, from 1."),
                    string(
                            "retry_id",
                            "32 hexadecimal digits that all attempts of a write without a number share. An attempt"
                                    + " is refused after a later one."),
                    DurabilityRequirement.DISK,
                    DurabilityRequirement.REPLICAS,
                    integer("replicas_timeout_ms", "How long the response waits for replicas.")));

    /** The arguments that {@link #requesterFromArguments} reads. */
    private static final FieldSchema REQUESTER = optional(
            string("request_id", "The request in whose room the completion is reported."),
            string("user_id", "The user in whose room the completion is reported."));

    private static final FieldSchema TRACED_REQUEST =
            REQUEST.and(string(RequestTracer.HEADER, "The trace context.").optional());

    /** The fields of a request that has its arguments beside them, instead of in a payload. */
    static final FieldSchema WITHOUT_PAYLOAD =
            TRACED_REQUEST.without(field -> field.name().equals("payload"));

    private CommandEnvelope() {}

    /**
     * Returns the arguments of a request.
     *
     * @throws SynapException INVALID_ARGUMENT if they are not an object, or if the envelope has an unknown field
     */
    public static JsonObjectReader payload(JsonObjectReader envelope) {
        return envelope.allowOnly(TRACED_REQUEST).object("payload");
    }

    /**
     * Returns all fields that the payload of a command may have. Besides its arguments, these are the ids of the
     * requester if it can report its completion, and the {@code client_id} of a transaction. A transaction queues a
     * write, and has no effect on a read. A command that is neither, such as a publish to a channel, would run outside
     * of the transaction, and so takes no {@code client_id}.
     */
    public static FieldSchema payloadSchema(CommandSpec command) {
        FieldSchema schema = command.argumentsNotInPath("");
        if (command.family() == CommandFamily.LOGS
                || command.family() == CommandFamily.JOB
                || command.has(CommandTrait.REPORTS_COMPLETION)) {
            schema = schema.and(REQUESTER);
        }
        return command.writes() || command.permission() == Permission.READ
                ? schema.and(CommonCommandFields.CLIENT_ID.optional())
                : schema;
    }

    /** The id that the client gave the request, cut to the limit; null if it gave none. */
    public static @Nullable String requestId(@Nullable JsonNode idNode) {
        if (idNode == null || !idNode.isValueNode() || idNode.isNull()) {
            return null;
        }
        String text = idNode.asText();
        return text.length() <= REQUEST_ID_CHARS_MAX ? text : text.substring(0, REQUEST_ID_CHARS_MAX);
    }

    /**
     * Whether the client has made up the envelope's request ID, only to match the reply. No room, correlation ID or
     * causation ID is derived from such an ID.
     */
    public static boolean hasGeneratedId(JsonObjectReader envelope) {
        JsonNode mark = envelope.find("generated_id");
        return mark != null && mark.booleanValue();
    }

    /**
     * Returns the request ID and user ID to which the completion of a background operation is reported. Missing IDs are
     * taken from {@code defaults}.
     *
     * @param requestId the ID that the user has chosen; null or empty for none
     * @throws SynapException INVALID_ARGUMENT if the user ID is invalid
     */
    public static OperationRequester requester(
            @Nullable String requestId, JsonObjectReader payload, OperationRequester defaults) {
        String user = payload.textOrNull("user_id");
        if (user != null && !RequestIdGenerator.isValid(user)) {
            throw JsonObjectReader.invalid("'user_id' is 1 to 128 letters, digits and -_.:/+=@");
        }
        return new OperationRequester(
                requestId != null && RequestIdGenerator.isValid(requestId) ? requestId : defaults.requestId(),
                user == null ? defaults.userId() : user);
    }

    /**
     * Like {@link #requester}, for a command whose ID belongs to the transport. The user chooses an ID with the argument
     * {@code request_id}.
     */
    public static OperationRequester requesterFromArguments(JsonObjectReader payload, OperationRequester defaults) {
        return requester(payload.textOrNull("request_id"), payload, defaults);
    }

    /**
     * Parses the idempotency fields: {@code session} (32 hexadecimal digits), {@code number} (the request's sequence
     * number) and {@code answered_below} (the client has all responses below this number). Returns null if the request
     * has no number.
     *
     * @throws SynapException INVALID_ARGUMENT
     */
    public static @Nullable IdempotencySequencer session(JsonObjectReader envelope) {
        if (!envelope.has("number")) {
            return null;
        }
        long number = envelope.integer("number");
        return new IdempotencySequencer(parseId(envelope, "session"), number, envelope.integer("answered_below", 0));
    }

    /**
     * Parses {@code attempt} (counted from 1; 0 if absent) and {@code retry_id}, which all attempts of a write share.
     *
     * @throws SynapException INVALID_ARGUMENT
     */
    public static RequestAttempt attempt(JsonObjectReader envelope) {
        return RequestAttempt.of(
                envelope.has("retry_id") ? parseId(envelope, "retry_id") : IdempotencySessionId.NONE,
                envelope.integer("attempt", 0));
    }

    private static IdempotencySessionId parseId(JsonObjectReader envelope, String field) {
        String digits = envelope.text(field);
        if (digits.length() == 2 * IdempotencySessionId.BYTES) {
            try {
                return IdempotencySessionId.of(HexFormat.of().parseHex(digits));
            } catch (IllegalArgumentException e) {
                throw JsonObjectReader.invalid("field '" + field + "' must be 32 hexadecimal digits");
            }
        }
        throw JsonObjectReader.invalid("field '" + field + "' must be 32 hexadecimal digits");
    }

    /** Writes everything before the result. */
    public static void begin(ResultEncoder out, @Nullable String requestId) {
        out.beginObject().name("success").flag(true).name("request_id").any(requestId);
        out.name("payload");
    }

    /** Writes everything after the result. */
    public static void end(JsonResultEncoder out) {
        out.raw(SUCCESS_SUFFIX);
        out.endObject();
    }

    /** Appends the number of replicas that acknowledged the writes to a finished response. */
    public static void addReplicaAcks(JsonResultEncoder out, int count) {
        // Reopen the JSON object by removing its closing brace.
        out.truncate(out.size() - 1);
        out.name(DurabilityRequirement.REPLICAS.name()).number(count).endObject();
    }

    /** Adds the envelope to a large result. */
    public static LargeValueBody wrap(LargeValueBody result, @Nullable String requestId) {
        return result.wrappedIn(new LargeValueBody.Frame() {
            @Override
            public void before(ResultEncoder out, boolean text) {
                begin(out, requestId);
            }

            @Override
            public void after(ResultEncoder out, boolean text) {
                end((JsonResultEncoder) out);
            }
        });
    }

    /** Writes a complete error response. */
    public static void error(ResultEncoder out, @Nullable String requestId, ErrorCode code, String detail) {
        out.beginObject()
                .name("success")
                .flag(false)
                .name("request_id")
                .any(requestId)
                .name("payload")
                .nullValue()
                .name("error")
                .text(detail)
                .name("code")
                .text(code.name())
                .endObject();
    }
}
