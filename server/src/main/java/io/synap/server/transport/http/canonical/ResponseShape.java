package io.synap.server.transport.http.canonical;

import io.synap.protocol.command.Field;
import io.synap.protocol.command.FieldSchema;
import io.synap.protocol.command.JsonType;
import io.synap.protocol.command.Spelling;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Describes which fields of a JSON response, at any depth, get a canonical counterpart: a second field with the API's
 * uniform name, and with times in milliseconds. An array has the shape of its elements. Immutable.
 */
final class ResponseShape {
    sealed interface Member {
        byte[] name();
    }

    /**
     * A field that gets a canonical counterpart.
     *
     * @param canonical the bytes before the canonical value: a comma, the quoted name and a colon
     */
    @SuppressWarnings("ArrayRecordComponent") // never compared
    record Translated(byte[] name, byte[] canonical, Spelling.Format format) implements Member {}

    @SuppressWarnings("ArrayRecordComponent") // never compared
    record Nested(byte[] name, ResponseShape shape) implements Member {}

    private final Member[] members;

    private ResponseShape(List<Member> members) {
        this.members = members.toArray(Member[]::new);
    }

    /** Null if a value of this type has nothing to translate. */
    static @Nullable ResponseShape of(JsonType type) {
        return switch (type) {
            case JsonType.Scalar _, JsonType.Range _, JsonType.Choice _, JsonType.MapOf _ -> null;
            case JsonType.ArrayOf array -> of(array.items());
            case JsonType.AnyOf any ->
                any.alternatives().stream()
                        .map(ResponseShape::of)
                        .filter(Objects::nonNull)
                        .findFirst()
                        .orElse(null);
            case FieldSchema fields -> ofObject(fields);
        };
    }

    private static @Nullable ResponseShape ofObject(FieldSchema fields) {
        Field valueField = fields.singleValue();
        if (valueField != null) {
            return of(valueField.type());
        }
        List<Member> members = new ArrayList<>();
        for (Field field : fields.fields()) {
            ResponseShape inner = of(field.type());
            if (field.spelling() instanceof Spelling.Translated translated) {
                members.add(new Translated(
                        utf8(field.name()), utf8(",\"" + translated.name() + "\":"), translated.declared()));
            } else if (inner != null) {
                members.add(new Nested(utf8(field.name()), inner));
            }
        }
        return members.isEmpty() ? null : new ResponseShape(members);
    }

    private static byte[] utf8(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    /** Returns the member whose name is in this byte range, or null. */
    @Nullable
    Member find(JsonScanner json, int start, int end) {
        for (Member member : members) {
            if (json.regionEquals(start, end, member.name())) {
                return member;
            }
        }
        return null;
    }
}
