package io.synap.server.transport.http.openapi;

import static io.synap.protocol.command.Field.any;
import static io.synap.protocol.command.Field.flag;
import static io.synap.protocol.command.Field.integer;
import static io.synap.protocol.command.Field.map;
import static io.synap.protocol.command.Field.string;
import static io.synap.protocol.command.FieldSchema.optional;
import static io.synap.protocol.command.FieldSchema.type;
import static io.synap.protocol.command.JsonType.STRING;

import io.synap.protocol.command.CommonCommandFields;
import io.synap.protocol.command.Field;
import io.synap.protocol.command.FieldSchema;
import io.synap.server.transport.http.header.QueryString;

/** The parameters and errors that operations share. Immutable. */
final class OpenApiSharedFields {
    static final Field STALE =
            flag(QueryString.STALE, "In a cluster: read from this member, which can be behind the leader.");
    static final Field IF_MATCH =
            string("If-Match", "Only if the entity tag is one of these, such as \"7\"; with * only if it exists.");
    static final Field IF_NONE_MATCH =
            string("If-None-Match", "Only if the entity tag is none of these; with * only if it is absent.");
    static final Field PREFER =
            string("Prefer", "With respond-async the response is 202 at once, and the result is published to a room.");

    static final FieldSchema PROBLEM_DETAILS = type(
            "Problem",
            string("type", "The code as a URN."),
            string("title", "The meaning of the code."),
            integer("status", "The HTTP status."),
            string("detail", "What was wrong with this request."),
            CommonCommandFields.CODE,
            string(
                    "request_id",
                    "The id of the request in the server's log. A client can choose it with the header X-Request-Id."),
            flag("retry_is_safe", "Whether nothing has happened, and the same request can succeed later."),
            optional(
                    any("data", "Always null. Only the routes of API monitoring, replay, jobs and traces have it."),
                    map("error", STRING, "The detail as `message`, on the same routes.")));
    static final FieldSchema SHORT_ERROR = type("ShortError", CommonCommandFields.ERROR, CommonCommandFields.CODE);

    private OpenApiSharedFields() {}

    /** The meaning of an error status. */
    static String meaning(String status) {
        return switch (status) {
            case "400" -> "The request is invalid.";
            case "401" -> "The client has not logged in, or its credentials are wrong.";
            case "403" -> "The client lacks the permission.";
            case "404" -> "Something that the request names does not exist.";
            case "409" -> "The present state does not allow this.";
            case "410" -> "The data after the cursor has been removed.";
            case "412" -> "The condition is false. Nothing was changed.";
            case "413" -> "The request or a value is too large.";
            case "415" -> "The server cannot read this kind of content.";
            case "422" -> "The scanner has refused the file.";
            case "501" -> "This server does not support it, for example because it is not a cluster member.";
            case "502" -> "Another service has failed, or cannot be reached.";
            case "503" -> "The server cannot answer requests at present.";
            case "507" -> "The queue, the memory or the disk is full.";
            default ->
                "Another error, such as 413 for a large body, 429 above a rate limit, or 503 while the server cannot"
                        + " answer.";
        };
    }
}
