package io.synap.extension.redaction;

import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Finds the values of fields with secret names: in pairs, JSON, XML, headers, URLs and options. Stateless. */
public final class SecretFieldFinder {

    /** With the backslashes of JSON in JSON. */
    private static final String QUOTE = "\\\\{0,7}[\"']";

    /** A name, and all up to its value. The first separator is that of {@code {"name": "PASSWORD", "value": …}}. */
    private static final Pattern FIELD = Pattern.compile("([\\w.-]++)("
            + (QUOTE + ", ?" + QUOTE + "value" + QUOTE + ": ?")
            + ("|(?:" + QUOTE + ")?]?[ \\t]{0,40}(?:=>|:=|=|:(?!:)|%3[Dd])")
            + "(?:\\s{1,40}(?=\")|[ \\t]{0,40})"
            + "|', (?=')(?<=\\('[\\w-]{1,64}', )|>| {1,8})");

    /** A name with such an end describes a secret, or is that of a class. */
    private static final Pattern DESCRIBES =
            Pattern.compile("(?i)(?:exception|error|manager|service|provider|filter|handler"
                + "|controller|izer|\\.java|\\.go|\\.py|count|type|file|path|dir|url|uri|endpoint|name|ttl|length|size|expiry"
                + "|expires|expiration|[_-]at|[_-]ms|timeout|enabled|required|policy|stdin)$");

    private static final Pattern AMOUNT_NAME = Pattern.compile("(?i)tokens|token.?(?:budget|limit|usage|max)|^pass$");
    private static final Pattern AMOUNT = Pattern.compile("[\\d.]{1,9}");
    private static final Pattern WHOLE_LINE = Pattern.compile("(?i)(?:authorization|cookie)$");
    private static final Pattern WITHOUT_SEPARATOR = Pattern.compile("^-|(?i)^(?:requirepass|masterauth)$");

    /** No value, a variable of a template, a placeholder, or the start of a sentence about the secret. */
    private static final Pattern NO_SECRET = Pattern.compile("(?i)|<\\*>|\\*++|\\{}"
            + "|\\[(?:\\w++-\\d++|secret|redacted|filtered)?]"
            + "|(?:null|nil|none|true|false|yes|no|not|undefined|expired|invalid|missing"
            + "|failed|unable|cannot|error|connection|incorrect|wrong|required|empty|too)[.,]?");

    /** A word or a sign that precedes the secret itself, as a block of YAML does. */
    private static final Pattern SCHEME = Pattern.compile("(?:Bearer|Basic|Token|ApiKey) |[|>]-?\\n *+");

    private static final Pattern NEXT_PAIR = Pattern.compile("[&;,][\\w.-]{1,64}=");

    private SecretFieldFinder() {}

    /** Whether a field with this name holds a secret, and does not only describe one. */
    public static boolean isSecret(String name) {
        return SecretFieldNames.isSecret(name) && !DESCRIBES.matcher(name).find();
    }

    /** Whether the value of a field with a secret name must be replaced. */
    static boolean hides(String name, String value) {
        return !NO_SECRET.matcher(value).matches()
                && !(AMOUNT.matcher(value).matches()
                        && AMOUNT_NAME.matcher(name).find())
                && !(name.endsWith("PWD") && value.startsWith("/"));
    }

    static void find(String text, List<RedactionSpan> found) {
        Matcher field = FIELD.matcher(text).useTransparentBounds(true);
        int next = 0;
        while (next < text.length()) {
            int start = next;
            while (next < text.length() && isOfName(text.charAt(next))) {
                next++;
            }
            if (next == start) {
                next++;
            } else if (canBeSecret(text.substring(start, next))
                    && field.region(start, text.length()).lookingAt()
                    && field.end() < text.length()
                    && announces(text, field)) {
                RedactionSpan value = value(text, field);
                if (hides(field.group(1), text.substring(value.start(), value.end()))) {
                    found.add(value);
                }
                next = Math.max(field.end(), value.end());
            }
        }
    }

    private static boolean isOfName(char each) {
        return each < 0x80 && (Character.isLetterOrDigit(each) || each == '_' || each == '.' || each == '-');
    }

    /** Spares most words the regular expressions. */
    private static boolean canBeSecret(String name) {
        return name.equals("key") || name.equals("code") || SecretFieldNames.isSecret(name);
    }

    private static boolean announces(String text, Matcher field) {
        String name = field.group(1);
        String separator = field.group(2);
        char first = text.charAt(field.end());
        if (separator.isBlank()) {
            return (first == '\''
                            || first == '"'
                            || (first != '-' && WITHOUT_SEPARATOR.matcher(name).find()))
                    && isSecret(name);
        }
        if (separator.equals(">")) {
            return field.start() > 0 && text.charAt(field.start() - 1) == '<' && isSecret(name);
        }
        if (name.equals("key") || name.equals("code")) {
            return field.start() > 0 && "?&".indexOf(text.charAt(field.start() - 1)) >= 0;
        }
        // The name of a logger is followed by a colon, and can have a package such as "token".
        boolean isLogger = separator.equals(": ") && name.matches("(?:[a-z]\\w*+\\.){2,20}[A-Z]\\w*+");
        return !isLogger && isSecret(name);
    }

    private static RedactionSpan value(String text, Matcher field) {
        int start = field.end();
        int quote = start;
        while (quote < text.length() - 1 && text.charAt(quote) == '\\') {
            quote++;
        }
        char first = text.charAt(quote);
        if (first == '"' || first == '\'') {
            return new RedactionSpan(quote + 1, quoteEnd(text, quote, quote - start), RedactionSpan.SECRET);
        }
        int end;
        if (field.group(2).equals(">")) {
            end = until(text, start, "<");
        } else if (first == '{' || first == '[') {
            end = wordEnd(text, bracketEnd(text, start));
        } else if (WHOLE_LINE.matcher(field.group(1)).find() && field.group(2).contains(":")) {
            boolean isQuoted = field.start() > 0 && "\"'".indexOf(text.charAt(field.start() - 1)) >= 0;
            end = until(text, start, isQuoted ? "\n" + text.charAt(field.start() - 1) : "\n");
        } else {
            Matcher scheme = SCHEME.matcher(text).region(start, text.length());
            end = wordEnd(text, scheme.lookingAt() ? scheme.end() : start);
        }
        return new RedactionSpan(start, end, RedactionSpan.SECRET);
    }

    /** @param escapes the backslashes before the quotes, in JSON that is itself a string of JSON */
    private static int quoteEnd(String text, int open, int escapes) {
        int backslashes = 0;
        for (int i = open + 1; i < text.length(); i++) {
            char each = text.charAt(i);
            if (each == text.charAt(open) && backslashes % (2 * escapes + 2) == escapes) {
                return i - escapes;
            }
            backslashes = each == '\\' ? backslashes + 1 : 0;
        }
        return text.length();
    }

    private static int bracketEnd(String text, int open) {
        int depth = 0;
        int next = open;
        do {
            char each = text.charAt(next);
            depth += each == '{' || each == '[' ? 1 : each == '}' || each == ']' ? -1 : 0;
            next = 1 + (each == '"' && text.charAt(next - 1) != '\\' ? quoteEnd(text, next, 0) : next);
        } while (depth > 0 && next < text.length());
        return Math.min(next, text.length());
    }

    private static int until(String text, int from, String stops) {
        int next = from;
        while (next < text.length() && stops.indexOf(text.charAt(next)) < 0) {
            next++;
        }
        return next;
    }

    /** A password can contain any sign, so only a blank or a further pair ends it. Punctuation at its end stays. */
    private static int wordEnd(String text, int from) {
        Matcher pair = NEXT_PAIR.matcher(text);
        int end = from;
        while (end < text.length()
                && text.charAt(end) > ' '
                && !text.startsWith(",\"", end)
                && !text.startsWith("</", end)
                && !pair.region(end, text.length()).lookingAt()) {
            end++;
        }
        while (end > from && ",;)}]\"'".indexOf(text.charAt(end - 1)) >= 0) {
            end--;
        }
        return end;
    }
}
