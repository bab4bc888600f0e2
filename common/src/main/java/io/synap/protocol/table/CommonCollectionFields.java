package io.synap.protocol.table;

import static io.synap.protocol.table.RespCommandMapping.option;
import static io.synap.protocol.table.RespCommandMapping.word;

import io.synap.protocol.table.RespCommandMapping.Argument;
import io.synap.protocol.table.RespCommandMapping.Part;
import io.synap.protocol.table.RespCommandMapping.Result;
import java.util.List;

/** The arguments and results that several types of collections share. Immutable. */
final class CommonCollectionFields {
    static final Argument KEY = RespArgumentType.KEY.named("key", "The key.");
    static final Argument VALUE = RespArgumentType.VALUE.named(
            "value", "The value. A string is stored as its text, other JSON as compact JSON text.");
    static final Argument INCREMENT = RespArgumentType.NUMBER.named("increment", "The number to add.");
    static final Argument COUNT =
            RespArgumentType.COUNT.named("count", "How many to return; at most limits.scan_count_max.");
    static final Argument CURSOR = RespArgumentType.TEXT.named("cursor", "The cursor of the previous page.");
    static final Argument PATTERN = RespArgumentType.TEXT.named("pattern", "Only names that match this glob.");
    static final Argument LIMIT = RespArgumentType.COUNT.named("limit", "About how many items the page has.");
    static final Argument START =
            RespArgumentType.INTEGER.named("start", "The first position; a negative number counts from the end.");
    static final Argument STOP =
            RespArgumentType.INTEGER.named("stop", "The last position; a negative number counts from the end.");
    static final Argument SOURCE = RespArgumentType.KEY.named("source", "The key to take from.");
    static final Argument DESTINATION = RespArgumentType.KEY.named("destination", "The key to write.");
    static final Argument KEYS = RespArgumentType.KEYS.named("keys", "The keys; at most limits.command_batch_max.");
    static final Argument MEMBERS = RespArgumentType.VALUES.named("members", "The members.");
    static final Argument MEMBER = RespArgumentType.VALUE.named("member", "The member.");
    static final Argument NX = RespArgumentType.FLAG.named("nx", "Only add members; do not update existing ones.");
    static final Argument XX = RespArgumentType.FLAG.named("xx", "Only update existing members.");
    static final Argument CH = RespArgumentType.FLAG.named("ch", "Also count the members that were updated.");

    static final List<Part> SCAN_OPTIONS =
            List.of(CURSOR.withDefault("0"), option("MATCH", PATTERN), word("COUNT"), LIMIT.withDefault("100"));

    static final Result SUCCESS = RespReplyConversion.TRUE.named("success", "Whether the command succeeded.");
    static final Result ADDED = RespReplyConversion.INTEGER.named("added", "How many were added.");
    static final Result FOUND = RespReplyConversion.FOUND.named("found", "Whether a value was found.");
    static final Result VALUE_RESULT = RespReplyConversion.VALUE.named(
            "value", "The value; an object with value_base64 if it is not UTF-8, and null if there is none.");
    static final Result GETALL_COUNT = RespReplyConversion.SIZE.named("count", "The number of items.");
    static final Result VALUES_RESULT = RespReplyConversion.VALUES.named("values", "The values.");
    static final Result LENGTH = RespReplyConversion.INTEGER.named("length", "The number of items.");
    static final Result METADATA = RespReplyConversion.PAGE.named("metadata", "The position of this page.");
    static final Result REMOVED = RespReplyConversion.INTEGER.named("removed", "How many were removed.");
    static final Result KEY_RESULT =
            RespReplyConversion.VALUE.named("key", "The key; an object with value_base64 if it is not UTF-8.");
    static final Result MEMBERS_RESULT = RespReplyConversion.VALUES.named("members", "The members.");
    static final Result COUNT_RESULT = RespReplyConversion.INTEGER.named("count", "The number of items.");

    private CommonCollectionFields() {}
}
