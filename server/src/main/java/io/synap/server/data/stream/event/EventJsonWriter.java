package io.synap.server.data.stream.event;

import io.synap.engine.stream.StreamEventFieldCursor;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.oplog.StreamEventFieldFormat;
import io.synap.server.core.value.BoundedJsonParser;
import io.synap.server.core.value.NativeByteString;
import io.synap.server.core.value.ResultEncoder;
import io.synap.server.core.value.Utf8;
import io.synap.server.core.value.ValueJsonCodec;
import io.synap.server.data.stream.StreamEventCopyBuffer;
import io.synap.server.data.stream.StreamIdCodec;

/**
 * Writes events as JSON. Confined to one event loop.
 *
 * <pre>
 * {id: "room:epoch:offset", stream_id: "ms-seq", offset, room, event, key?, data, headers?, timestamp,
 *  metadata: {correlation_id?, causation_id?, …}, fields?: [{name, value}, …]}
 * </pre>
 *
 * {@code fields} contains fields with other names, and repeated fields. Binary values are base64, and {@code _base64} is appended
 * to their names.
 */
public final class EventJsonWriter {
    /** The form of the payload. */
    public enum Data {
        /** A JSON value, or a string if the payload is not JSON. */
        NATURAL,
        /**
         * An array with the bytes of the JSON text as numbers from 0 to 255, as in the hivellm/synap-compatible API.
         */
        OCTETS
    }

    /**
     * A bit set of the field codes that are not written under {@code metadata}. Each predefined field name has a code,
     * and code 0 is a custom name.
     */
    private static final int TOP_LEVEL_FIELDS = bit(StreamEventFieldFormat.EVENT)
            | bit(StreamEventFieldFormat.DATA)
            | bit(StreamEventFieldFormat.DATA_TEXT)
            | bit(StreamEventFieldFormat.KEY)
            | bit(StreamEventFieldFormat.HEADERS);

    private final StreamEventFieldCursor cursor = new StreamEventFieldCursor();
    private final NativeByteString scratch = new NativeByteString();

    /** The native address of the encoded fields of the event that {@link #writeMembers} last received. */
    private long fieldsAddress;

    private int fieldsLength;

    /** Writes one event of a batch. */
    void write(ResultEncoder out, RoomIdentity room, StreamEventCopyBuffer batch, int index, Data form) {
        out.beginObject();
        writeMembers(out, room, batch, index, form);
        out.endObject();
    }

    /** Writes an event's JSON members into an object that the caller has begun. */
    public void writeMembers(ResultEncoder out, RoomIdentity room, StreamEventCopyBuffer batch, int index, Data form) {
        fieldsAddress = batch.fields(index);
        fieldsLength = batch.fieldsLength(index);
        out.name("id").text(room.id(batch.offset(index)));
        out.name("stream_id").text(StreamIdCodec.text(batch.millis(index), batch.sequence(index)));
        out.name("offset").number(batch.offset(index));
        out.name("room").text(room.name());
        if (seek(StreamEventFieldFormat.EVENT)) {
            writeMember(out, "event");
        } else {
            out.name("event").nullValue();
        }
        if (seek(StreamEventFieldFormat.KEY)) {
            writeMember(out, "key");
        }
        writeData(out, form);
        if (seek(StreamEventFieldFormat.HEADERS)) {
            writeHeaders(out);
        }
        out.name("timestamp").number(batch.time(index));
        writeMetadata(out);
        writeCustomFields(out);
    }

    /** Writes a field of the last event a second time under another name; JSON null if the event lacks the field. */
    void writeAlias(ResultEncoder out, int code, String name) {
        if (seek(code)) {
            writeMember(out, name);
        } else {
            out.name(name).nullValue();
        }
    }

    private StreamEventFieldCursor rewind() {
        return cursor.of(fieldsAddress, fieldsLength);
    }

    private boolean seek(int code) {
        return rewind().seek(code);
    }

    private void writeData(ResultEncoder out, Data form) {
        // DATA holds JSON or raw bytes. DATA_TEXT holds a string, which stays a string even if it looks like JSON.
        boolean hasData = seek(StreamEventFieldFormat.DATA);
        boolean hasTextData = !hasData && seek(StreamEventFieldFormat.DATA_TEXT);
        boolean present = hasData || hasTextData;
        long value = present ? cursor.valueAddress() : 0;
        int length = present ? cursor.valueLength() : 0;
        if (form == Data.OCTETS) {
            out.name("data").beginArray();
            if (present) {
                scratch.set(ValueJsonCodec.toDocument(value, length, hasTextData));
                out.octets(scratch.address(), scratch.length());
            }
            out.endArray();
        } else if (!present) {
            out.name("data").nullValue();
        } else if (hasData && Utf8.isValid(value, length)) {
            ValueJsonCodec.writeAsJson(out.name("data"), value, length);
        } else {
            ValueJsonCodec.writeNamed(out, "data", value, length);
        }
    }

    /** Writes the headers, which are a JSON object unless a Redis client has stored another value. */
    private void writeHeaders(ResultEncoder out) {
        long value = cursor.valueAddress();
        int length = cursor.valueLength();
        boolean object = length > 1 && RawMemory.getByte(value) == '{';
        if (object && BoundedJsonParser.isDocument(RawMemory.toArray(value, length))) {
            out.name("headers").verbatim(value, length);
        } else {
            writeMember(out, "headers");
        }
    }

    private void writeMetadata(ResultEncoder out) {
        out.name("metadata").beginObject();
        var _ = rewind();
        int seen = TOP_LEVEL_FIELDS;
        while (cursor.next()) {
            int code = cursor.code();
            if (code != 0 && (seen & bit(code)) == 0) {
                seen |= bit(code);
                writeMember(out, StreamEventFieldFormat.name(code));
            }
        }
        out.endObject();
    }

    /** Writes the fields with custom names, and every occurrence of a predefined name after its first. */
    private void writeCustomFields(ResultEncoder out) {
        var _ = rewind();
        int seen = 0;
        boolean arrayOpen = false;
        while (cursor.next()) {
            int code = cursor.code();
            if (code != 0 && (seen & bit(code)) == 0) {
                seen |= bit(code);
                continue;
            }
            if (!arrayOpen) {
                out.name("fields").beginArray();
                arrayOpen = true;
            }
            out.beginObject();
            ValueJsonCodec.writeNamed(out, "name", cursor.nameAddress(), cursor.nameLength());
            writeMember(out, "value");
            out.endObject();
        }
        if (arrayOpen) {
            out.endArray();
        }
    }

    /** Writes the value at the cursor under a name. */
    private void writeMember(ResultEncoder out, String name) {
        ValueJsonCodec.writeNamed(out, name, cursor.valueAddress(), cursor.valueLength());
    }

    private static int bit(int code) {
        return 1 << code;
    }
}
