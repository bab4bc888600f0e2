package io.synap.extension.command;

import static io.synap.protocol.command.Field.field;
import static io.synap.protocol.command.Field.flag;
import static io.synap.protocol.command.Field.integer;
import static io.synap.protocol.command.Field.string;
import static io.synap.protocol.command.FieldSchema.optional;

import io.synap.protocol.command.Field;
import io.synap.protocol.command.FieldSchema;
import io.synap.protocol.command.JsonType;
import io.synap.protocol.command.Spelling.Format;

/** The fields that the commands of all extensions have in common. Immutable. */
public final class ExtensionCommandFields {
    // The offset is bounded, because the skipped rows are held on the heap.
    public static final Field OFFSET =
            integer("offset", "The number of items to skip.").range(0, 10_000).superseded();
    public static final Field PROJECT = string("project", "The id of the project.");
    public static final Field ROW_CURSORS =
            flag("row_cursors", "Add `metadata.row_cursors`: for each row, the cursor that continues after it.");
    public static final Field SEARCH =
            string("search", "Only items that contain all these words.").range(0, 256);
    public static final Field ORDER_BY = string("order_by", "The field by which the items are ordered.");
    public static final Field ORDER =
            string("order", "The direction of the order.").oneOf("asc", "desc");
    public static final Field LIMIT = integer("limit", "The maximum number of items per page; 100 by default.")
            .range(1, 1000);
    public static final Field CURSOR = string("cursor", "The cursor of the previous page.");
    public static final Field FROM = string(
                    "from", "Only entries from this time on: milliseconds, or a time such as 2026-01-31T12:00:00Z.")
            .withCanonicalName("from_ms", Format.MILLIS_OR_TEXT, "Only entries from this time on.");
    public static final Field TO =
            string("to", "Only entries before this time.").withCanonicalName("to_ms", Format.MILLIS_OR_TEXT);
    public static final Field WAS_DELETED = flag("deleted", "Whether the resource was deleted.");

    /** The error member of a list reply's envelope, which is null because the request succeeded. */
    public static final Field ERROR = field("error", JsonType.NULL, "Always null.");

    public static final FieldSchema PAGE_POSITION = FieldSchema.of(
            integer("limit", "The maximum number of items of this page."),
            OFFSET,
            integer("total", "The number of items on all pages; null if not all were read.")
                    .orNull(),
            string("cursor", "The cursor for the next page; null on the last one.")
                    .orNull());
    public static final FieldSchema PAGING = optional(ORDER_BY, ORDER, LIMIT, OFFSET, CURSOR);
    public static final FieldSchema LIST_OPTIONS =
            FieldSchema.of(optional(SEARCH), PAGING).withFilters();

    private ExtensionCommandFields() {}
}
