package io.synap.protocol.command;

import static io.synap.protocol.command.Field.field;
import static io.synap.protocol.command.Field.flag;
import static io.synap.protocol.command.Field.integer;
import static io.synap.protocol.command.Field.string;

/** The fields that mean the same in the commands of all families. Immutable. */
public final class CommonCommandFields {
    public static final Field SUCCESS = flag("success", "Whether it succeeded.");
    public static final Field CODE = field("code", JsonType.ERROR_CODE, "The stable name of the error.");
    public static final Field ERROR = string("error", "The reason, as a sentence.");
    public static final Field MESSAGE = string("message", "What has happened, as a sentence.");
    public static final Field CREATED = flag("created", "Whether it did not exist before.");
    public static final Field CREATED_AT =
            integer("created_at", "The time of its creation.").withCanonicalName("created_ms");
    public static final Field DELETED = flag("deleted", "Whether it was deleted.");
    public static final Field ENCODING =
            string("encoding", "Present if the bytes are given as base64.").oneOf("base64");
    public static final Field WAIT_MS =
            integer("wait_ms", "How long to wait if there is nothing yet; at most limits.wait_millis_max.");

    public static final Field SUBSCRIPTION = string("subscription", "The id of the subscription.");
    public static final Field CREDIT =
            integer("credit", "How many events the server may send.").range(0, Integer.MAX_VALUE);
    /** The arguments of every command that opens a subscription. */
    public static final FieldSchema SUBSCRIPTION_OPTIONS = FieldSchema.optional(SUBSCRIPTION, CREDIT);

    public static final Field CLIENT_ID = string("client_id", "The name of the transaction. The client chooses it.");

    public static final Field PREFIX = string("prefix", "Only names that start with this.");
    public static final Field LIMIT = integer(
                    "limit", "The maximum number of items per page. The server can return fewer.")
            .atLeast(1);
    public static final Field CURSOR = string("cursor", "The cursor of the previous page.");
    public static final FieldSchema PAGING = FieldSchema.optional(LIMIT, CURSOR);

    public static final Field COUNT = integer("count", "The number of items.");
    public static final Field PAGE_LIMIT = integer("limit", "The maximum number of items of this page.");
    public static final Field NEXT_CURSOR =
            CURSOR.about("The cursor for the next page; null on the last one.").orNull();
    private static final Field TOTAL = integer("total", "The number of items on all pages.");
    public static final FieldSchema PAGE =
            FieldSchema.type("Page", PAGE_LIMIT, NEXT_CURSOR.optional(), TOTAL.optional());
    public static final Field PAGE_METADATA = field("metadata", PAGE, "The position of this page.");

    public static final Field MISSING_GROUPS = Field.array(
                    "missing_groups", JsonType.INTEGER, "The shard groups that a partial result does not fully cover.")
            .optional();

    private CommonCommandFields() {}

    /** The result of a list: {@code data} and {@code metadata}. */
    public static FieldSchema pageOf(JsonType items, String description) {
        return FieldSchema.of(Field.array("data", items, description), PAGE_METADATA);
    }
}
