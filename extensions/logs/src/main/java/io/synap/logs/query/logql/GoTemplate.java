package io.synap.logs.query.logql;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** A template of {@code line_format} or {@code label_format}, in a subset of Go's syntax. Immutable. */
record GoTemplate(List<Term> terms) {
    /** The length limit for the output and for every intermediate string. */
    static final int LENGTH_MAX = 256 << 10;

    /** A part of a template. Its value is a String, Long, Double, Boolean or Instant. */
    interface Term {
        /** @throws IllegalArgumentException if a function cannot use its arguments */
        Object value(Scope scope);
    }

    /** A template's evaluation scope. The variable "." is set inside {@code with}. */
    record Scope(LogQlPipelineLine entry, Map<String, Object> variables) {}

    /** Renders the template. On failure, sets the entry's error label and returns empty. */
    Optional<String> render(LogQlPipelineLine entry) {
        try {
            return Optional.of(text(new Scope(entry, new HashMap<>())));
        } catch (IllegalArgumentException e) {
            entry.fail("TemplateFormatErr", e.getMessage());
            return Optional.empty();
        }
    }

    String text(Scope scope) {
        StringBuilder text = new StringBuilder();
        for (Term term : terms) {
            String part = GoValueFormatter.text(term.value(scope));
            scope.entry().countTemplateChars(part.length());
            checkLength(text.append(part).length());
        }
        return text.toString();
    }

    static void checkLength(long length) {
        if (length > LENGTH_MAX) {
            throw new IllegalArgumentException("the text would be longer than " + LENGTH_MAX + " characters");
        }
    }
}
