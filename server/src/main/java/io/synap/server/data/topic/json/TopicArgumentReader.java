package io.synap.server.data.topic.json;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.protocol.command.CommonCommandFields;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.memory.NativeRange;
import io.synap.protocol.oplog.BinaryNameEscaper;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.TopicOperation.PartitionOffset;
import io.synap.server.core.dispatch.CommandCall;
import io.synap.server.core.dispatch.ListPagination;
import io.synap.server.core.dispatch.WalFullException;
import io.synap.server.core.value.JsonObjectReader;
import io.synap.server.core.value.NativeByteString;
import io.synap.server.core.value.RequestParameters;
import io.synap.server.core.value.ResultEncoder;
import io.synap.server.core.value.Utf8;
import io.synap.server.data.stream.SharedGroupDescriptors;
import io.synap.server.data.stream.StreamDescriptors;
import io.synap.server.data.topic.TopicService;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Reads the arguments of the commands on topics and exclusive groups (Kafka-style consumer groups, with one consumer
 * per partition). Confined to one event loop.
 */
final class TopicArgumentReader {
    private static final int LIST_DEFAULT = 100;

    private final TopicService topicService;
    private final int listMax;
    private final NativeByteString nameBuffer = new NativeByteString();

    /** @param listMax maximum number of names in one page */
    TopicArgumentReader(TopicService topicService, int listMax) {
        this.topicService = topicService;
        this.listMax = listMax;
    }

    TopicService topicService() {
        return topicService;
    }

    Bytes topic(CommandCall call) {
        return readName(call, 0, "topic");
    }

    Bytes group(CommandCall call) {
        return readName(call, 0, "group_id", "group");
    }

    Bytes member(CommandCall call) {
        return readName(call, 1, "member_id");
    }

    int partition(CommandCall call) {
        return narrowPartition(call.number(1, StreamDescriptors.PARTITION_ID.name()));
    }

    /**
     * Reads a name argument. The name at position 0 is the command's subject, so it is also authorized and recorded for
     * metrics.
     *
     * @param position the index of the positional argument
     * @param names the accepted field names
     */
    private Bytes readName(CommandCall call, int position, String... names) {
        call.name(position, nameBuffer, names);
        Bytes name = requireUtf8(nameBuffer, names[0]);
        if (position == 0) {
            call.accessFilter().require(nameBuffer);
            call.setMetricSubject(nameBuffer);
        }
        return name;
    }

    /** @throws SynapException INVALID_ARGUMENT when the name is not UTF-8, which JSON requires */
    static Bytes requireUtf8(NativeRange name, String field) {
        if (!Utf8.isValid(name.address(), name.length())) {
            throw JsonObjectReader.invalid("field '" + field + "' is not UTF-8");
        }
        return Bytes.of(name);
    }

    /**
     * Checks that the log has capacity for a command with this number of offsets or rooms.
     *
     * @throws WalFullException if the log is full; the command is retried when there is capacity
     */
    void ensureLogCapacity(int count) {
        if (!topicService.access().hasLogSpace(TopicService.bytesMax(count))) {
            throw new WalFullException();
        }
    }

    /** Milliseconds from {@code name_ms} or {@code name_secs}. */
    static long millis(JsonObjectReader fields, String name, long defaultValue) {
        String millisField = name + "_ms";
        String secondsField = name + "_secs";
        if (fields.has(millisField) && fields.has(secondsField)) {
            throw JsonObjectReader.invalid("'" + millisField + "' and '" + secondsField + "' exclude each other");
        }
        if (fields.has(millisField)) {
            return positive(fields, millisField);
        }
        if (!fields.has(secondsField)) {
            return defaultValue;
        }
        long seconds = positive(fields, secondsField);
        if (seconds > Long.MAX_VALUE / 1000) {
            throw JsonObjectReader.invalid("field '" + secondsField + "' is out of range");
        }
        return 1000 * seconds;
    }

    private static long positive(JsonObjectReader fields, String name) {
        long value = fields.integer(name);
        if (value <= 0) {
            throw JsonObjectReader.invalid("field '" + name + "' must be positive");
        }
        return value;
    }

    /** A positive number; returns {@code defaultValue} when the field is missing. */
    static int count(JsonObjectReader fields, String name, int defaultValue) {
        if (!fields.has(name)) {
            return defaultValue;
        }
        long count = fields.integer(name);
        if (count < 1 || count > Integer.MAX_VALUE) {
            throw JsonObjectReader.invalid("field '" + name + "' is out of range");
        }
        return (int) count;
    }

    /** Reads {@code partition_id} and {@code offset}, or an array of them in {@code offsets}. */
    List<PartitionOffset> offsets(JsonObjectReader fields) {
        if (!fields.has(SharedGroupDescriptors.OFFSETS)) {
            return List.of(offset(fields));
        }
        if (fields.has(StreamDescriptors.PARTITION_ID) || fields.has(StreamDescriptors.OFFSET)) {
            throw JsonObjectReader.invalid("'offsets' excludes 'partition_id' and 'offset'");
        }
        JsonNode array = fields.array(
                SharedGroupDescriptors.OFFSETS, topicService.limits().partitionsMax());
        List<PartitionOffset> offsets = new ArrayList<>(array.size());
        for (JsonNode element : array) {
            offsets.add(offset(fields.element(SharedGroupDescriptors.OFFSETS, element)));
        }
        return offsets;
    }

    private static PartitionOffset offset(JsonObjectReader fields) {
        return new PartitionOffset(
                narrowPartition(fields.integer(StreamDescriptors.PARTITION_ID)),
                fields.integer(StreamDescriptors.OFFSET));
    }

    /** Narrows a partition number to an int; returns -1 if it is negative or too large. */
    static int narrowPartition(long number) {
        return number < 0 || number > Integer.MAX_VALUE ? -1 : (int) number;
    }

    /** Maximum number of names in the requested page. */
    int limit(RequestParameters arguments) {
        return ListPagination.strictLimit(arguments, LIST_DEFAULT, listMax);
    }

    /** Maximum number of names in a list without an argument {@code limit}. */
    int listMax() {
        return listMax;
    }

    /** The last name of the previous page; null for the first page. */
    static @Nullable Bytes cursor(RequestParameters arguments) {
        String cursor = arguments.textOrNull(CommonCommandFields.CURSOR);
        if (cursor == null || cursor.isEmpty()) {
            return null;
        }
        try {
            return Bytes.of(Base64.getUrlDecoder().decode(cursor));
        } catch (IllegalArgumentException e) {
            throw new SynapException(ErrorCode.INVALID_CURSOR);
        }
    }

    /** The cursor of the next page; null when this is the last one. */
    static @Nullable String cursorAfter(List<Bytes> names, int limit) {
        return names.size() < limit
                ? null
                : Base64.getUrlEncoder()
                        .withoutPadding()
                        .encodeToString(names.getLast().toArray());
    }

    /** Ends a page of names. */
    static void endPage(ResultEncoder out, List<Bytes> names, int limit) {
        ListPagination.end(out, limit, cursorAfter(names, limit));
    }

    /** @throws SynapException NO_PERMISSION if the client may not use the name in this command */
    void authorize(CommandCall call, Bytes name) {
        call.accessFilter().require(nameBuffer.set(name.toArray()));
    }

    static String displayName(Bytes name) {
        return BinaryNameEscaper.escape(name);
    }
}
