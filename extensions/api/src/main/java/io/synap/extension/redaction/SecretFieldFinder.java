package io.synap.extension.redaction;

import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Finds the values of secret-named fields in key-value pairs, JSON, XML, headers, URLs and command-line options.
 * Stateless.
 */
public final class SecretFieldFinder {

    /** Matches a quote, including the backslashes that nested JSON adds. */
    private static final String QUOTE = "\\\\{0,7}[\"']";

    /**
     * Matches a field name (group 1) and the separator before its value (group 2). The alternatives handle, in order:
     * {@code {"name": "PASSWORD", "value": …}}, assignments such as {@code name=} or {@code "name":}, tuples such as
     * {@code ('name', 'value')}, XML tags, and spaces.
     */
    private static final Pattern FIELD = Pattern.compile("([\\w.-]++)("
            + (QUOTE + ", ?" + QUOTE + "value" + QUOTE + ": ?")
            + ("|(?:" + QUOTE + ")?]?[ \\t]{0,40}(?:=>|:=|=|:(?!:)|%3[Dd])")
            + "(?:\\s{1,40}(?=\")|[ \\t]{0,40})"
            + "|', (?=')(?<=\\('[\\w-]{1,64}', )|>| {1,8})");

    /** Suffixes that indicate a class name or metadata about a secret, such as {@code token_ttl}. */
    private static final Pattern DESCRIPTIVE_SUFFIX =
            Pattern.compile("(?i)(?:exception|error|manager|service|provider|filter|handler"
                    + "|controller|izer|\\.java|\\.go|\\.py|count|type|file|path|dir|url|uri|endpoint|name|ttl|length|size|expiry"
                    + "|expires|expiration|[_-]at|[_-]ms|timeout|enabled|required|policy|stdin)$");

    /** Names such as {@code max_tokens}, whose numeric values are counts and not secrets. */
    private static final Pattern AMOUNT_NAME = Pattern.compile("(?i)tokens|token.?(?:budget|limit|usage|max)|^pass$");

    private static final Pattern AMOUNT = Pattern.compile("[\\d.]{1,9}");
    private static final Pattern WHOLE_LINE_HEADER = Pattern.compile("(?i)(?:authorization|cookie)$");

    /** Command-line options and Redis directives, whose value follows after only a space. */
    private static final Pattern OPTION_OR_DIRECTIVE = Pattern.compile("^-|(?i)^(?:requirepass|masterauth)$");

    /**
     * Matches empty values, template variables, placeholders, and words such as "expired" that start a message about
     * the secret.
     */
    private static final Pattern HARMLESS_VALUE = Pattern.compile("(?i)|<\\*>|\\*++|\\{}"
            + "|\\[(?:\\w++-\\d++|secret|redacted|filtered)?]"
            + "|(?:null|nil|none|true|false|yes|no|not|undefined|expired|invalid|missing"
            + "|failed|unable|cannot|error|connection|incorrect|wrong|required|empty|too)[.,]?");

    /** Matches an authentication scheme or YAML block indicator that precedes the secret. */
    private static final Pattern SCHEME = Pattern.compile("(?:Bearer|Basic|Token|ApiKey) |[|>]-?\\n *+");

    private static final Pattern NEXT_PAIR = Pattern.compile("[&;,][\\w.-]{1,64}=");

    private SecretFieldFinder() {}

    /** Whether a field with this name holds a secret, and does not only describe one. */
    public static boolean isSecret(String name) {
        return SecretFieldNames.isSecret(name)
                && !DESCRIPTIVE_SUFFIX.matcher(name).find();
    }

    /** Whether the value of a field with a secret name must be replaced. */
    static boolean shouldRedact(String name, String value) {
        // PWD and OLDPWD with an absolute path are the shell's working directories, not passwords.
        return !HARMLESS_VALUE.matcher(value).matches()
                && !(AMOUNT.matcher(value).matches()
                        && AMOUNT_NAME.matcher(name).find())
                && !(name.endsWith("PWD") && value.startsWith("/"));
    }

    /** Adds the position of each secret value in the text to {@code spans}. */
    static void collectSecretSpans(String text, List<RedactionSpan> spans) {
        Matcher field = FIELD.matcher(text).useTransparentBounds(true);
        int position = 0;
        while (position < text.length()) {
            int start = position;
            while (position < text.length() && isNameChar(text.charAt(position))) {
                position++;
            }
            if (position == start) {
                position++;
            } else if (canBeSecret(text.substring(start, position))
                    && field.region(start, text.length()).lookingAt()
                    && field.end() < text.length()
                    && introducesSecret(text, field)) {
                RedactionSpan value = valueSpan(text, field);
                if (shouldRedact(field.group(1), text.substring(value.start(), value.end()))) {
                    spans.add(value);
                }
                position = Math.max(field.end(), value.end());
            }
        }
    }

    private static boolean isNameChar(char character) {
        return character < 0x80
                && (Character.isLetterOrDigit(character) || character == '_' || character == '.' || character == '-');
    }

    /** A cheap prefilter that skips the field regex for most words. */
    private static boolean canBeSecret(String name) {
        return name.equals("key") || name.equals("code") || SecretFieldNames.isSecret(name);
    }

    private static boolean introducesSecret(String text, Matcher field) {
        String name = field.group(1);
        String separator = field.group(2);
        char first = text.charAt(field.end());
        // A space also separates words in prose, so require a quoted value, an option or a directive.
        if (separator.isBlank()) {
            return (first == '\''
                            || first == '"'
                            || (first != '-'
                                    && OPTION_OR_DIRECTIVE.matcher(name).find()))
                    && isSecret(name);
        }
        // The name must be an opening XML tag.
        if (separator.equals(">")) {
            return field.start() > 0 && text.charAt(field.start() - 1) == '<' && isSecret(name);
        }
        // These generic names are secret only as URL query parameters.
        if (name.equals("key") || name.equals("code")) {
            return field.start() > 0 && "?&".indexOf(text.charAt(field.start() - 1)) >= 0;
        }
        // A logger name is also followed by a colon, and its package may contain a word such as "token".
        boolean isLogger = separator.equals(": ") && name.matches("(?:[a-z]\\w*+\\.){2,20}[A-Z]\\w*+");
        return !isLogger && isSecret(name);
    }

    /**
     * Locates the value after a {@link #FIELD} match: a quoted string, XML content, a bracketed structure, a header
     * line or a word.
     */
    private static RedactionSpan valueSpan(String text, Matcher field) {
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
            end = indexOfAnyOrEnd(text, start, "<");
        } else if (first == '{' || first == '[') {
            end = unquotedValueEnd(text, bracketEnd(text, start));
        } else if (WHOLE_LINE_HEADER.matcher(field.group(1)).find()
                && field.group(2).contains(":")) {
            boolean isQuoted = field.start() > 0 && "\"'".indexOf(text.charAt(field.start() - 1)) >= 0;
            end = indexOfAnyOrEnd(text, start, isQuoted ? "\n" + text.charAt(field.start() - 1) : "\n");
        } else {
            Matcher scheme = SCHEME.matcher(text).region(start, text.length());
            end = unquotedValueEnd(text, scheme.lookingAt() ? scheme.end() : start);
        }
        return new RedactionSpan(start, end, RedactionSpan.SECRET);
    }

    /**
     * Returns the end of the quoted value that starts at {@code open}, or the end of the text if it is unterminated.
     *
     * @param escapes the number of backslashes before each quote, which is nonzero in nested JSON
     */
    private static int quoteEnd(String text, int open, int escapes) {
        int backslashes = 0;
        for (int i = open + 1; i < text.length(); i++) {
            char character = text.charAt(i);
            // At this nesting level, a literal backslash takes 2 * escapes + 2 backslashes. The quote closes the value
            // if exactly its own escapes remain.
            if (character == text.charAt(open) && backslashes % (2 * escapes + 2) == escapes) {
                return i - escapes;
            }
            backslashes = character == '\\' ? backslashes + 1 : 0;
        }
        return text.length();
    }

    private static int bracketEnd(String text, int open) {
        int depth = 0;
        int position = open;
        do {
            char character = text.charAt(position);
            depth += character == '{' || character == '[' ? 1 : character == '}' || character == ']' ? -1 : 0;
            position = 1
                    + (character == '"' && text.charAt(position - 1) != '\\' ? quoteEnd(text, position, 0) : position);
        } while (depth > 0 && position < text.length());
        return Math.min(position, text.length());
    }

    private static int indexOfAnyOrEnd(String text, int from, String stops) {
        int position = from;
        while (position < text.length() && stops.indexOf(text.charAt(position)) < 0) {
            position++;
        }
        return position;
    }

    /**
     * Finds the end of an unquoted value. Passwords can contain any symbol, so only whitespace or the next field ends
     * it. Trailing punctuation is excluded.
     */
    private static int unquotedValueEnd(String text, int from) {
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
