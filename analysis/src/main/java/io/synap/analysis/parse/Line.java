package io.synap.analysis.parse;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import java.io.IOException;
import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A line of a log without its structure. Of JSON and logfmt the field with the message remains. Immutable.
 *
 * @param mayHaveHeader false if the text is known to be the message alone
 */
public record Line(String text, boolean mayHaveHeader) {
    /** Docker puts a whole line of the program into this field. */
    private static final String WRAPPED = "log";

    /** The best one first; Serilog's {@code @mt} is a template already. */
    private static final List<String> MESSAGE_FIELDS = List.of(
            "@mt", "message", "msg", "MESSAGE", "Message", "@message", "@m", "short_message", "body", "event", WRAPPED);

    /** Without quotes, a message of logfmt is one word before the next key. */
    private static final Pattern BARE_MESSAGE = Pattern.compile("[^ :]*+( ++[^ =]++=| *+$)");

    private static final JsonFactory JSON = new JsonFactory();

    /** A line that is neither JSON nor logfmt stays as it is. */
    public static Line of(String raw) {
        Line line = ofFields(raw, 0);
        return line == null ? new Line(raw, true) : line;
    }

    /** The message in the JSON or logfmt that follows the header, as in syslog; null if other text follows it. */
    public @Nullable String messageInFields(int messageStart) {
        Line line = messageStart == 0 ? null : ofFields(text, Column.start(text, messageStart));
        return line == null ? null : line.text();
    }

    private static @Nullable Line ofFields(String raw, int start) {
        return raw.startsWith("{\"", start) || raw.startsWith("{ \"", start)
                ? ofJson(raw.substring(start))
                : ofLogfmt(raw, start);
    }

    /** Where the message starts in the text. */
    public int messageStart(Header header) {
        return mayHaveHeader ? header.messageStart(text) : 0;
    }

    /** The names of its fields are the message of an object that has none. */
    private static @Nullable Line ofJson(String raw) {
        StringBuilder names = new StringBuilder();
        int best = MESSAGE_FIELDS.size();
        String message = null;
        try (JsonParser json = JSON.createParser(raw)) {
            json.nextToken();
            while (json.nextToken() == JsonToken.FIELD_NAME) {
                String name = json.currentName();
                names.append(name).append("=0 ");
                int rank = MESSAGE_FIELDS.indexOf(name);
                if (json.nextToken() == JsonToken.VALUE_STRING && rank >= 0 && rank < best) {
                    best = rank;
                    message = json.getText();
                }
                json.skipChildren();
            }
            if (message == null && json.nextToken() != null) {
                // The text after the object says more than the names of its fields.
                return null;
            }
        } catch (IOException notJson) {
            // A line that was cut keeps the message that it had before the cut.
            return message == null ? null : new Line(message, false);
        }
        if (message == null) {
            return new Line(names.toString(), false);
        }
        if (!MESSAGE_FIELDS.get(best).equals(WRAPPED)) {
            return new Line(message, false);
        }
        // Each level doubles the backslashes, so the depth is small.
        return of(message.stripTrailing());
    }

    /** Pairs of key=value from the start on. */
    private static @Nullable Line ofLogfmt(String raw, int start) {
        for (int key = start; key < raw.length(); ) {
            int equals = key;
            while (equals < raw.length() && raw.charAt(equals) > ' ' && raw.charAt(equals) != '=') {
                equals++;
            }
            if (equals == key || !raw.startsWith("=", equals)) {
                return null;
            }
            boolean quoted = raw.startsWith("\"", equals + 1);
            int value = equals + (quoted ? 2 : 1);
            int end = value;
            while (end < raw.length() && raw.charAt(end) != (quoted ? '"' : ' ')) {
                end = Math.min(raw.length(), end + (quoted && raw.charAt(end) == '\\' ? 2 : 1));
            }
            if (raw.startsWith("msg=", key) || raw.startsWith("message=", key)) {
                boolean isWhole = quoted
                        || BARE_MESSAGE.matcher(raw).region(value, raw.length()).lookingAt();
                return isWhole ? new Line(raw.substring(value, end).replace("\\\"", "\""), false) : null;
            }
            key = Column.start(raw, end + 1);
        }
        return null;
    }
}
