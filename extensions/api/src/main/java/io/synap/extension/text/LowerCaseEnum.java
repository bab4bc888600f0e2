package io.synap.extension.text;

import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;

/** An enum whose constants are written in lower case in requests and replies. Immutable. */
public interface LowerCaseEnum {
    String name();

    default String text() {
        return name().toLowerCase(Locale.ROOT);
    }

    static <E extends LowerCaseEnum> Optional<E> find(E[] values, String text) {
        return Stream.of(values)
                .filter(constant -> constant.text().equals(text))
                .findFirst();
    }

    static List<String> texts(LowerCaseEnum[] values) {
        return Stream.of(values).map(LowerCaseEnum::text).toList();
    }
}
