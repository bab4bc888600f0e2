package io.synap.server.core.dispatch;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.protocol.command.CommandFamily;
import io.synap.protocol.command.CommandGroup;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.Field;
import io.synap.protocol.command.Permission;
import io.synap.protocol.command.RateLimitClass;
import io.synap.server.core.value.JsonObjectReader;

/** The command {@code connection.cancel} and its handler. Stateless. */
public final class RequestCancellation {
    public static final CommandGroup ALL = new CommandGroup(CommandFamily.CONNECTION);

    private static final Field REQUEST_ID =
            Field.any("request_id", "The ID of an earlier request on this WebSocket: a string or an integer.");
    private static final Field CANCELLED = Field.flag(
            "cancelled",
            "Whether the request consumed nothing and failed with CANCELLED. If not, it gets its normal reply.");

    // Exempt from rate limits, so that a client that has exhausted its quota can still cancel its waits.
    public static final CommandSpec CANCEL = ALL.declare(
                    Permission.READ, "connection.cancel", "Ends a waiting request.")
            .takes(REQUEST_ID)
            .returns(CANCELLED)
            .rateLimitedAs(RateLimitClass.FREE);

    private RequestCancellation() {}

    public static void register(CommandRegistry registry) {
        registry.add(CANCEL, RequestCancellation::cancel);
    }

    private static void cancel(CommandCall call) {
        JsonNode idNode = call.payload().find(REQUEST_ID);
        String id = CommandEnvelope.requestId(idNode);
        if (id == null) {
            throw JsonObjectReader.invalid("field 'request_id' must be a string or an integer");
        }
        boolean cancelled = call.cancel(id);
        call.out().beginObject().name(CANCELLED.name()).flag(cancelled).endObject();
    }
}
