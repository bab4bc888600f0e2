package io.synap.engine;

import static io.synap.protocol.oplog.CollectionOperationWriter.IF_ABSENT;
import static io.synap.protocol.oplog.CollectionOperationWriter.IF_GREATER;
import static io.synap.protocol.oplog.CollectionOperationWriter.IF_LESS;
import static io.synap.protocol.oplog.CollectionOperationWriter.IF_PRESENT;
import static io.synap.protocol.oplog.CollectionOperationWriter.KEEP_DEADLINES;

import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.CollectionOperation;
import io.synap.protocol.oplog.CollectionVerb;
import io.synap.protocol.oplog.ValueType;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** What a collection should do, with Java's collections. Texts are Latin-1, so that they compare as bytes. */
final class CollectionReferenceModel {
    record Row(String member, String value, double score, long deadline) {}

    final ValueType type;
    final Map<String, Row> members = new LinkedHashMap<>();
    final List<Row> list = new ArrayList<>();
    long deadline;
    long number;
    long changed;

    CollectionReferenceModel(ValueType type) {
        this.type = type;
    }

    CollectionReferenceModel copy() {
        CollectionReferenceModel copy = new CollectionReferenceModel(type);
        copy.members.putAll(members);
        copy.list.addAll(list);
        copy.deadline = deadline;
        return copy;
    }

    static String text(Bytes bytes) {
        return new String(bytes.toArray(), StandardCharsets.ISO_8859_1);
    }

    static Bytes bytes(String text) {
        return Bytes.of(text.getBytes(StandardCharsets.ISO_8859_1));
    }

    int size() {
        return members.size() + list.size();
    }

    /** In the order of ranks; for a hash or set, of insertion. */
    List<Row> rows() {
        List<Row> rows = new ArrayList<>(type == ValueType.LIST ? list : members.values());
        if (type == ValueType.SORTED_SET) {
            rows.sort(Comparator.comparingDouble((Row row) -> row.score + 0.0).thenComparing(Row::member));
        }
        return rows;
    }

    void expire(long now) {
        members.values().removeIf(row -> row.deadline != 0 && row.deadline <= now);
    }

    void apply(CollectionOperation operation, long now) {
        number = 0;
        changed = 0;
        if (type == ValueType.LIST && list.isEmpty() && (operation.options() & IF_PRESENT) != 0) {
            return;
        }
        for (CollectionOperation.Item item : operation.items()) {
            switch (item) {
                case CollectionOperation.Range range -> remove(range);
                case CollectionOperation.Member member ->
                    member(operation, new Row(text(member.member()), "", 0, 0), now);
                case CollectionOperation.Scored scored ->
                    put(new Row(text(scored.member()), "", scored.score(), 0), operation.options(), now);
                case CollectionOperation.Field field ->
                    put(
                            new Row(text(field.field()), text(field.value()), 0, field.deadline()),
                            operation.options(),
                            now);
                case CollectionOperation.Deadline timed -> {
                    Row old = members.get(text(timed.field()));
                    if (old != null) {
                        put(new Row(old.member, old.value, 0, timed.deadline()), 0, now);
                    }
                }
            }
        }
    }

    private void remove(CollectionOperation.Range range) {
        List<Row> rows = type == ValueType.LIST ? list : rows();
        List<Row> removed = rows.subList(
                (int) Math.min(rows.size(), range.rank()), (int) Math.min(rows.size(), range.rank() + range.count()));
        number += removed.size();
        removed.forEach(row -> members.remove(row.member));
        removed.clear();
    }

    private void member(CollectionOperation operation, Row row, long now) {
        CollectionVerb verb = operation.verb();
        if (verb == CollectionVerb.REMOVE) {
            number += members.remove(row.member) == null ? 0 : 1;
        } else if (type == ValueType.SET) {
            put(row, operation.options(), now);
        } else if (verb == CollectionVerb.SET && operation.rank() < list.size()) {
            list.set((int) operation.rank(), row);
            changed++;
        } else if (verb != CollectionVerb.SET && operation.rank() <= list.size()) {
            list.add(
                    verb == CollectionVerb.PUT
                            ? list.size()
                            : verb == CollectionVerb.INSERT ? (int) (operation.rank() + number) : 0,
                    row);
            number++;
        }
    }

    private void put(Row row, int options, long now) {
        Row old = members.get(row.member);
        boolean past = row.deadline != 0 && row.deadline <= now;
        if (old == null) {
            if ((options & IF_PRESENT) == 0 && !past) {
                members.put(row.member, row);
                number++;
            }
            return;
        }
        boolean allowed = (row.score > old.score && (options & IF_LESS) == 0)
                || (row.score < old.score && (options & IF_GREATER) == 0);
        if ((options & IF_ABSENT) == 0 && (type == ValueType.HASH || allowed)) {
            changed++;
            if ((options & KEEP_DEADLINES) != 0) {
                members.put(row.member, new Row(row.member, row.value, row.score, old.deadline));
            } else if (past) {
                members.remove(row.member);
            } else {
                members.put(row.member, row);
            }
        }
    }
}
