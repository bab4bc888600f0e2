package io.synap.extension.http;

import io.synap.extension.text.TextTruncation;
import java.util.HexFormat;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Normalizes request paths and endpoints. Stateless. */
public final class EndpointNormalizer {

    private static final int ENDPOINT_CHARS_MAX = 256;
    private static final Pattern ORIGIN = Pattern.compile("[A-Za-z][A-Za-z0-9+.-]*://[^/?#]*");
    private static final Pattern SESSION = Pattern.compile("(?i);jsessionid=[^/;]*");

    /** In a template, a question mark also marks an optional part: {@code /users/:id?}, {@code /users/{id?}}. */
    private static final Pattern QUERY = Pattern.compile("(?<!\\()\\?[^/})]");

    /**
     * These thresholds keep words such as {@code oauth2}, {@code sha256} and {@code v1beta1} from being classified as
     * ids.
     */
    private static final int ID_DIGITS_MIN = 4;

    private static final int HEX_CHARS_MIN = 8;
    private static final int TOKEN_CHARS_MIN = 16;

    private EndpointNormalizer() {}

    /** Extracts the path from a URL or request target, removing the origin, query, fragment and {@code jsessionid}. */
    public static String path(String target) {
        int start = 0;
        if (!target.startsWith("/")) {
            Matcher origin = ORIGIN.matcher(target);
            start = origin.lookingAt() ? origin.end() : 0;
        }
        String path = substringBefore('#', substringBefore('?', target.substring(start)));
        path = path.indexOf(';') < 0 ? path : SESSION.matcher(path).replaceAll("");
        return path.isEmpty() ? "/" : TextTruncation.truncateWithHash(path, HttpRequestRecord.PATH_CHARS_MAX);
    }

    /**
     * Returns the route template without its query. If the template is empty, returns the path with id-like segments
     * replaced by {@code :id}.
     */
    public static String of(String template, String path) {
        if (!template.isEmpty()) {
            int mark = template.indexOf('?');
            Matcher query = mark < 0 ? null : QUERY.matcher(template);
            return TextTruncation.truncateWithHash(
                    query != null && query.find() ? template.substring(0, query.start()) : template,
                    ENDPOINT_CHARS_MAX);
        }
        String[] segments = path.split("/", -1);
        for (int i = 0; i < segments.length; i++) {
            String segment = substringBefore(';', segments[i]);
            segments[i] = isId(segment) ? ":id" : segment;
        }
        return TextTruncation.truncateWithHash(String.join("/", segments), ENDPOINT_CHARS_MAX);
    }

    private static String substringBefore(char delimiter, String text) {
        int index = text.indexOf(delimiter);
        return index < 0 ? text : text.substring(0, index);
    }

    /** Whether a segment of a path looks like an id. */
    public static boolean isId(String segment) {
        int digits = 0;
        int letters = 0;
        int typeChanges = 0;
        boolean isHex = true;
        char previous = '-';
        for (int i = 0; i < segment.length(); i++) {
            char current = segment.charAt(i);
            digits += Character.isDigit(current) ? 1 : 0;
            letters += Character.isLetter(current) ? 1 : 0;
            boolean isInWord = Character.isLetterOrDigit(previous) && Character.isLetterOrDigit(current);
            typeChanges += isInWord && Character.getType(previous) != Character.getType(current) ? 1 : 0;
            isHex &= current == '-' || HexFormat.isHexDigit(current);
            previous = current;
        }
        boolean isNumber = digits > 0 && (letters == 0 || (isHex && segment.length() >= HEX_CHARS_MIN));
        // Random tokens switch between upper case, lower case and digits more often than words do.
        boolean isToken = segment.length() >= TOKEN_CHARS_MIN && digits > 0 && typeChanges * 3 > segment.length();
        boolean isMail = segment.indexOf('@') > 0 || segment.indexOf("%40") > 0;
        return isNumber || isToken || isMail || (digits >= ID_DIGITS_MIN && segment.indexOf('%') < 0);
    }
}
