package io.synap.server.data.kv;

import io.synap.engine.family.OperationOutcome;
import io.synap.engine.kv.KeyValueEntry;
import io.synap.protocol.command.Permission;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.oplog.OperationFlags;
import io.synap.server.core.value.JsonObjectReader;
import io.synap.server.core.value.LargeValueBody;
import io.synap.server.core.value.NativeByteString;
import io.synap.server.core.value.ResultEncoder;
import io.synap.server.core.value.ValueJsonCodec;
import io.synap.server.transport.http.HttpRouteBinder;
import io.synap.server.transport.http.HttpServerExchange;
import io.synap.server.transport.http.header.ContentTypes;
import io.synap.server.transport.http.header.EntityTags;
import io.synap.server.transport.http.header.HeaderNames;

/**
 * GET, PUT and DELETE of a value, as JSON or as bytes. The entity tag is the value's version. Confined to one event loop.
 */
final class KvValueHttpHandlers {
    private final KvServiceAdapter adapter;
    private final KvReplyWriter replies;

    KvValueHttpHandlers(KvServiceAdapter adapter, KvReplyWriter replies) {
        this.adapter = adapter;
        this.replies = replies;
    }

    void register(HttpRouteBinder routes) {
        routes.add(KvValueDescriptors.GET_ROUTE, this::get)
                .add(KvValueDescriptors.PUT_ROUTE, this::put)
                .add(KeyDescriptors.DELETE_ROUTE, this::delete);
    }

    private void get(HttpServerExchange exchange) {
        readKey(exchange);
        boolean raw = wantsBytes(exchange);
        if (!adapter.readString(entry -> write(exchange, entry, raw))) {
            throw new SynapException(ErrorCode.KEY_NOT_FOUND);
        }
    }

    private void readKey(HttpServerExchange exchange) {
        exchange.decodePathVariable(0, adapter.key);
        adapter.checkKey(exchange.accessFilter());
    }

    private static boolean wantsBytes(HttpServerExchange exchange) {
        if (exchange.query().flag(KvFields.RAW)) {
            return true;
        }
        String accept = exchange.header(HeaderNames.ACCEPT);
        // The length check skips parsing for the common wildcard header, which has three characters.
        return accept != null && accept.length() > 3 && ContentTypes.prefersBytes(accept);
    }

    /**
     * Evaluates the GET preconditions, and responds with the value.
     *
     * @param entry the native address of the stored key
     * @param raw whether to send the bytes instead of JSON
     */
    private void write(HttpServerExchange exchange, long entry, boolean raw) {
        long version = KeyValueEntry.version(entry);
        String entityTagVariant = raw ? EntityTags.RAW : "";
        exchange.setVersion(version, entityTagVariant);
        String ifMatch = exchange.header(HeaderNames.IF_MATCH);
        if (ifMatch != null && !EntityTags.matchesStrongly(ifMatch, version)) {
            throw new SynapException(ErrorCode.VERSION_MISMATCH);
        }
        String ifNoneMatch = exchange.header(HeaderNames.IF_NONE_MATCH);
        if (ifNoneMatch != null && EntityTags.matchesRepresentation(ifNoneMatch, version, entityTagVariant)) {
            exchange.setStatus(304);
            return;
        }
        if (raw) {
            exchange.setContentType(HeaderNames.OCTET_STREAM);
            if (KeyValueEntry.isLarge(entry)) {
                exchange.stream(replies.retainLargeValue(entry, LargeValueBody.Form.BYTES, LargeValueBody.BARE));
            } else {
                exchange.out().verbatim(KeyValueEntry.value(entry), KeyValueEntry.valueLength(entry));
            }
        } else if (KeyValueEntry.isLarge(entry)) {
            exchange.stream(replies.retainWithMetadata(entry));
        } else {
            replies.writeWithMetadata(exchange.out(), entry);
        }
    }

    private void put(HttpServerExchange exchange) {
        readKey(exchange);
        KvSetOptions options;
        if (exchange.bodyIsJson() && !exchange.query().flag(KvFields.RAW)) {
            if (KvSetOptions.isPresentIn(exchange.query())) {
                throw JsonObjectReader.invalid("options belong in the JSON body, or in the query if the body is bytes");
            }
            JsonObjectReader fields = exchange.fields();
            ValueJsonCodec.read(fields, adapter.value);
            options = KvSetOptions.of(fields, adapter.wallClockMillis());
        } else {
            adapter.value.set(exchange.body());
            options = KvSetOptions.of(exchange.query(), adapter.wallClockMillis());
        }
        if (options.returnsOld()) {
            exchange.accessFilter().requireAdditional(Permission.READ, adapter.key);
        }
        OperationOutcome outcome = adapter.setAndRecordPresence(
                withPreconditions(exchange, options).validated());
        if (!outcome.applied()) {
            throw new SynapException(ErrorCode.CONDITION_FAILED);
        }
        boolean created = !adapter.wasPresent();
        exchange.setStatus(created ? 201 : 200).setVersion(outcome.version());
        ResultEncoder out = exchange.out().beginObject();
        ValueJsonCodec.writeKey(out, adapter.key);
        out.name("version").number(outcome.version()).name("created").flag(created);
        NativeByteString old = adapter.oldValue();
        if (options.returnsOld() && old != null) {
            ValueJsonCodec.writeField(out, "old_value", old.address(), old.length());
        }
        out.endObject();
    }

    private KvSetOptions withPreconditions(HttpServerExchange exchange, KvSetOptions options) {
        KvSetOptions result = options;
        String match = exchange.header(HeaderNames.IF_MATCH);
        if (match != null) {
            result = EntityTags.isAny(match)
                    ? result.withFlags(OperationFlags.IF_PRESENT)
                    : result.ifVersion(EntityTags.expectedVersion(match, replies::readKeyVersion));
        }
        return mustBeAbsent(exchange) ? result.withFlags(OperationFlags.IF_ABSENT) : result;
    }

    /**
     * Whether If-None-Match requires the key to be absent. The version check need not be atomic with the write, because
     * a key never returns to an earlier version.
     *
     * @throws SynapException CONDITION_FAILED if the header names the current version
     */
    private boolean mustBeAbsent(HttpServerExchange exchange) {
        String noneMatch = exchange.header(HeaderNames.IF_NONE_MATCH);
        if (noneMatch == null || EntityTags.isAny(noneMatch)) {
            return noneMatch != null;
        }
        long currentVersion = replies.readKeyVersion();
        if (currentVersion != 0 && EntityTags.matchesWeakly(noneMatch, currentVersion)) {
            throw new SynapException(ErrorCode.CONDITION_FAILED);
        }
        return false;
    }

    private void delete(HttpServerExchange exchange) {
        readKey(exchange);
        if (mustBeAbsent(exchange) && replies.exists()) {
            throw new SynapException(ErrorCode.CONDITION_FAILED);
        }
        String match = exchange.header(HeaderNames.IF_MATCH);
        // A version of -1 deletes unconditionally.
        long version = match == null || EntityTags.isAny(match)
                ? -1
                : EntityTags.expectedVersion(match, replies::readKeyVersion);
        if (!adapter.delete(version, /* returnOld= */ false)) {
            throw new SynapException(ErrorCode.KEY_NOT_FOUND);
        }
        exchange.setStatus(204);
    }
}
