package io.synap.server.data.transaction;

import static io.synap.server.data.transaction.TransactionDescriptors.ABSENT;
import static io.synap.server.data.transaction.TransactionDescriptors.AT_LEAST;
import static io.synap.server.data.transaction.TransactionDescriptors.AT_MOST;
import static io.synap.server.data.transaction.TransactionDescriptors.COMMITTED_OFFSET;
import static io.synap.server.data.transaction.TransactionDescriptors.EQUALS;
import static io.synap.server.data.transaction.TransactionDescriptors.FIELD;
import static io.synap.server.data.transaction.TransactionDescriptors.GROUP_ID;
import static io.synap.server.data.transaction.TransactionDescriptors.KEY;
import static io.synap.server.data.transaction.TransactionDescriptors.PARTITION_ID;
import static io.synap.server.data.transaction.TransactionDescriptors.WATCH;
import static io.synap.server.data.transaction.TransactionDescriptors.WATCH_RECEIPTS;
import static io.synap.server.data.transaction.TransactionDescriptors.WATCH_ROOMS;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.protocol.command.Field;
import io.synap.protocol.command.Permission;
import io.synap.protocol.command.PermissionDomain;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.oplog.Bytes;
import io.synap.server.core.security.EffectivePermissions;
import io.synap.server.core.value.JsonArgumentParser;
import io.synap.server.core.value.JsonObjectReader;
import io.synap.server.core.value.NativeByteString;
import io.synap.server.data.queue.DeliveryReceiptParser;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Stream;

/** Reads the conditions of a request, and checks that the client may read their names. Confined to one event loop. */
final class ConditionParser {
    private final int countMax;
    private final NativeByteString scratch = new NativeByteString();
    private final DeliveryReceiptParser receiptParser = new DeliveryReceiptParser();

    /** @param countMax the number of elements that each kind of watch may have */
    ConditionParser(int countMax) {
        this.countMax = countMax;
    }

    /** Reads the watches of a {@code transaction.run}. Receipts come first, because no retry brings a lease back. */
    List<Condition> parseWatches(JsonObjectReader request, EffectivePermissions permissions) {
        List<Condition> watches = parseReceipts(request.object(WATCH_RECEIPTS), permissions);
        JsonObjectReader versions = request.object(WATCH);
        for (String key : watchedNames(versions, WATCH)) {
            long version = JsonArgumentParser.parseInteger(WATCH.name(), versions.requireNode(key));
            permissions.require(PermissionDomain.KV, Permission.READ, scratch.set(key));
            watches.add(new Condition.KeyVersion(Bytes.of(scratch), version));
        }
        JsonObjectReader offsets = request.object(WATCH_ROOMS);
        for (String room : watchedNames(offsets, WATCH_ROOMS)) {
            long offset = JsonArgumentParser.parseInteger(WATCH_ROOMS.name(), offsets.requireNode(room));
            permissions.require(PermissionDomain.STREAM, Permission.WATCH, scratch.set(room));
            watches.add(new Condition.RoomOffset(Bytes.of(scratch), offset));
        }
        return watches;
    }

    private List<Condition> parseReceipts(JsonObjectReader queues, EffectivePermissions permissions) {
        List<Condition> leases = new ArrayList<>();
        int count = 0;
        for (String queue : queues.names()) {
            permissions.require(PermissionDomain.QUEUE, Permission.READ, scratch.set(queue));
            Bytes name = Bytes.of(scratch);
            List<Condition.Leases.Receipt> receipts = queues.texts(queue, countMax).stream()
                    .map(this::parseReceipt)
                    .toList();
            count += Math.max(1, receipts.size());
            checkCount(count, WATCH_RECEIPTS);
            leases.add(new Condition.Leases(name, receipts));
        }
        return leases;
    }

    private Condition.Leases.Receipt parseReceipt(String text) {
        DeliveryReceiptParser parsed = receiptParser.parse(scratch.set(text));
        return new Condition.Leases.Receipt(text, parsed.id(), parsed.delivery());
    }

    private List<String> watchedNames(JsonObjectReader watched, Field field) {
        List<String> names = new ArrayList<>();
        watched.names().forEach(names::add);
        checkCount(names.size(), field);
        return names;
    }

    private void checkCount(int count, Field field) {
        if (count > countMax) {
            throw JsonObjectReader.invalid("field '" + field + "' holds more than " + countMax + " elements");
        }
    }

    /**
     * Reads the payload of a {@code transaction.require}. Only an empty object always holds, so that a field that is
     * null or missing by mistake cannot disable a condition.
     *
     * @throws SynapException INVALID_ARGUMENT, NO_PERMISSION
     */
    Condition parseRequirement(JsonNode node, EffectivePermissions permissions) {
        if (!node.isObject()) {
            throw JsonObjectReader.invalid("the payload of a condition must be an object");
        }
        for (Field field : List.of(FIELD, ABSENT, AT_LEAST, AT_MOST)) {
            if (node.path(field.name()).isNull()) {
                throw JsonObjectReader.invalid("field '" + field + "' must not be null");
            }
        }
        JsonObjectReader payload = JsonObjectReader.of(node);
        if (node.isEmpty()) {
            return new Condition.Always();
        }
        if (payload.find(GROUP_ID) != null || payload.find(COMMITTED_OFFSET) != null) {
            return parseOffset(payload.allowOnly(TransactionDescriptors.OFFSET_CONDITION), permissions);
        }
        Bytes key = parseName(payload.allowOnly(TransactionDescriptors.VALUE_CONDITION), KEY);
        permissions.require(PermissionDomain.KV, Permission.READ, scratch.set(key.toArray()));
        Optional<Bytes> field = payload.has(FIELD) ? Optional.of(parseName(payload, FIELD)) : Optional.empty();
        return new Condition.OnValue(key, field, parseComparison(payload));
    }

    private Condition parseOffset(JsonObjectReader payload, EffectivePermissions permissions) {
        Bytes group = parseName(payload, GROUP_ID);
        permissions.require(PermissionDomain.STREAM, Permission.READ, scratch.set(group.toArray()));
        JsonNode offset = payload.requireNode(COMMITTED_OFFSET);
        return new Condition.CommittedOffset(
                group,
                payload.integer(PARTITION_ID),
                offset.isNull()
                        ? OptionalLong.empty()
                        : OptionalLong.of(JsonArgumentParser.parseInteger(COMMITTED_OFFSET.name(), offset)));
    }

    private Bytes parseName(JsonObjectReader payload, Field field) {
        return Bytes.of(JsonArgumentParser.parseText(field.name(), payload.requireNode(field), scratch));
    }

    private Condition.Comparison parseComparison(JsonObjectReader payload) {
        JsonNode value = payload.find(EQUALS);
        boolean hasBound = payload.has(AT_LEAST) || payload.has(AT_MOST);
        if (Stream.of(payload.has(ABSENT), value != null, hasBound)
                        .filter(has -> has)
                        .count()
                != 1) {
            throw JsonObjectReader.invalid(
                    "a condition on a key has either 'absent', or 'equals', or 'at_least' and 'at_most'");
        }
        if (value != null) {
            return new Condition.Equals(
                    Bytes.of(JsonArgumentParser.parseValue(value, scratch)), !JsonArgumentParser.isByteString(value));
        }
        return hasBound
                ? new Condition.Range(parseBound(payload, AT_LEAST), parseBound(payload, AT_MOST))
                : new Condition.Absent(payload.flag(ABSENT));
    }

    private static Optional<BigDecimal> parseBound(JsonObjectReader payload, Field field) {
        if (!payload.has(field)) {
            return Optional.empty();
        }
        return Optional.of(ConditionChecker.parseNumber(JsonArgumentParser.plainText(payload.requireNode(field)))
                .orElseThrow(() -> JsonObjectReader.invalid("field '" + field + "' must be a number")));
    }
}
