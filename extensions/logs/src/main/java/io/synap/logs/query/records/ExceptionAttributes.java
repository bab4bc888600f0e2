package io.synap.logs.query.records;

import io.synap.logs.parse.KeywordSet;
import io.synap.logs.parse.ParsedLogEntry;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Finds exception text that OTLP, GELF, ECS and Loki metadata carry in attributes, so that it is searchable. Stateless.
 */
public final class ExceptionAttributes {
    private static final KeywordSet WORDS =
            new KeywordSet("exception exc error err stack traceback backtrace throwable thrown");

    private ExceptionAttributes() {}

    /** Returns the exception attribute values that the body does not contain, ordered by attribute name. */
    public static List<String> textsOf(ParsedLogEntry entry) {
        Map<String, String> textsByName = null;
        for (Map.Entry<String, String> attribute : entry.fields().entrySet()) {
            if (isExceptionAttribute(attribute.getKey()) && !entry.body().contains(attribute.getValue())) {
                textsByName = textsByName != null ? textsByName : new TreeMap<>();
                textsByName.put(attribute.getKey(), attribute.getValue());
            }
        }
        return textsByName == null ? List.of() : List.copyOf(textsByName.values());
    }

    /** The body, and each of {@link #textsOf} on a further line. */
    public static String withBody(ParsedLogEntry entry) {
        List<String> texts = textsOf(entry);
        return texts.isEmpty() ? entry.body() : entry.body() + "\n" + String.join("\n", texts);
    }

    /** Whether a word in the name denotes an exception, as in exception.message, exc_info or StackTrace. */
    private static boolean isExceptionAttribute(String name) {
        for (int from = 0, to = 1; to <= name.length(); to++) {
            // A word ends at any character below 'a': an upper-case letter, a digit or a separator such as '.' or '_'.
            if (to == name.length() || name.charAt(to) < 'a') {
                if (WORDS.contains(name, from, to)) {
                    return true;
                }
                from = to < name.length() && Character.isLetter(name.charAt(to)) ? to : to + 1;
            }
        }
        // GELF puts stack traces in full_message, and Serilog's compact format in @x.
        return name.endsWith("stacktrace") || name.equals("full_message") || name.equals("@x");
    }
}
