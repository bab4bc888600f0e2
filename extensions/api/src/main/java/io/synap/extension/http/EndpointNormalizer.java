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

    /** Words with digits, such as {@code oauth2}, {@code sha256} or {@code v1beta1}, have fewer or are shorter. */
    private static final int ID_DIGITS_MIN = 4;

    private static final int HEX_CHARS_MIN = 8;
    private static final int TOKEN_CHARS_MIN = 16;

    private EndpointNormalizer() {}

    /** The path of a URL or of the target of a request: without origin, query, fragment and the session of a servlet. */
    public static String path(String target) {
        int start = 0;
        if (!target.startsWith("/")) {
            Matcher origin = ORIGIN.matcher(target);
            start = origin.lookingAt() ? origin.end() : 0;
        }
        String path = before('#', before('?', target.substring(start)));
        path = path.indexOf(';') < 0 ? path : SESSION.matcher(path).replaceAll("");
        return path.isEmpty() ? "/" : TextTruncation.cut(path, HttpRequestRecord.PATH_CHARS_MAX);
    }

    /** The template without a query; if that is empty, the path with {@code :id} for each part that looks like an id. */
    public static String of(String template, String path) {
        if (!template.isEmpty()) {
            int mark = template.indexOf('?');
            Matcher query = mark < 0 ? null : QUERY.matcher(template);
            return TextTruncation.cut(
                    query != null && query.find() ? template.substring(0, query.start()) : template,
                    ENDPOINT_CHARS_MAX);
        }
        String[] parts = path.split("/", -1);
        for (int i = 0; i < parts.length; i++) {
            String part = before(';', parts[i]);
            parts[i] = isId(part) ? ":id" : part;
        }
        return TextTruncation.cut(String.join("/", parts), ENDPOINT_CHARS_MAX);
    }

    private static String before(char mark, String text) {
        int at = text.indexOf(mark);
        return at < 0 ? text : text.substring(0, at);
    }

    /** Whether a segment of a path looks like an id. */
    public static boolean isId(String part) {
        int digits = 0;
        int letters = 0;
        int changes = 0;
        boolean isHex = true;
        char before = '-';
        for (int i = 0; i < part.length(); i++) {
            char each = part.charAt(i);
            digits += Character.isDigit(each) ? 1 : 0;
            letters += Character.isLetter(each) ? 1 : 0;
            boolean isInWord = Character.isLetterOrDigit(before) && Character.isLetterOrDigit(each);
            changes += isInWord && Character.getType(before) != Character.getType(each) ? 1 : 0;
            isHex &= each == '-' || HexFormat.isHexDigit(each);
            before = each;
        }
        boolean isNumber = digits > 0 && (letters == 0 || (isHex && part.length() >= HEX_CHARS_MIN));
        // Random letters and digits change their kind more often than words do.
        boolean isToken = part.length() >= TOKEN_CHARS_MIN && digits > 0 && changes * 3 > part.length();
        boolean isMail = part.indexOf('@') > 0 || part.indexOf("%40") > 0;
        return isNumber || isToken || isMail || (digits >= ID_DIGITS_MIN && part.indexOf('%') < 0);
    }
}
