package io.synap.monitoring.replay;

import io.synap.extension.redaction.InvisibleCharacterFilter;
import io.synap.extension.redaction.RedactionSettings;
import io.synap.extension.redaction.SecretFieldFinder;
import io.synap.extension.redaction.TextRedactor;
import io.synap.extension.text.TextTruncation;
import io.synap.logs.store.LogProjectStore;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.StringJoiner;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Redacts one HTTP request and its response, and records the redacted locations. Text without secrets is preserved byte
 * for byte, so that it can be replayed. Confined to one thread.
 */
final class HttpRedactor {
    static final int LOCATION_CHARS_MAX = 300;

    private static final int LOCATIONS_MAX = 100;

    /** Bounds the work when the same locations are reported repeatedly. */
    private static final int LOCATION_REPORTS_MAX = 500;

    private static final int CACHE_ENTRIES_MAX = 4096;
    private static final int HEADERS_MAX = 100;
    private static final int HEADER_CHARS_MAX = 8192;

    /** Extra bytes read beyond the body limit, so that a secret that straddles the limit is still detected. */
    private static final int MARGIN_BYTES = 2048;

    /**
     * Matches cookie values long enough to redact elsewhere too. Short values, such as a language code, are ignored.
     */
    private static final Pattern LONG_COOKIE = Pattern.compile("=\"?([^\\s;,\"]{16,}+)");

    private static final Pattern FORM = Pattern.compile("[\\w.%\\[\\]-]++=\\S*+");
    private static final Pattern PART_NAME = Pattern.compile("(?i)[; ]name=\"?([^\";\\r\\n]*+)");

    /** Matches XML elements and HTML elements such as hidden inputs. Group 1 is the name, group 2 the value. */
    private static final List<Pattern> MARKUP = List.of(
            Pattern.compile("<([\\w:.-]++)[^<>]*+(?<!/)>\\s*+(?:<!\\[CDATA\\[)?+((?<=CDATA\\[)[^\\]]++|[^<]++)"),
            Pattern.compile("\\bname=[\"']([^\"'<>]{1,100})[\"'][^<>]{0,200}?\\b(?:value|content)=[\"']([^\"']++)"));

    private final TextRedactor textRedactor;
    private final int bodyBytesMax;
    private final Set<String> locations = new LinkedHashSet<>();

    /**
     * The redaction results of the current pass, by name and value. JSON field names repeat, and scanning costs far
     * more than a lookup.
     */
    private final Map<List<String>, String> cache = new HashMap<>();

    private int locationReports;

    HttpRedactor(RedactionSettings settings, int bodyBytesMax) {
        this(new TextRedactor(settings), bodyBytesMax);
    }

    private HttpRedactor(TextRedactor textRedactor, int bodyBytesMax) {
        this.textRedactor = textRedactor;
        this.bodyBytesMax = bodyBytesMax;
    }

    /** Returns a redactor that shares the learned secrets but records its own locations. */
    HttpRedactor forkSharingSecrets() {
        return new HttpRedactor(textRedactor, bodyBytesMax);
    }

    static HttpRedactor of(LogProjectStore store, HttpReplaySettings settings) {
        return new HttpRedactor(
                new RedactionSettings(
                        settings.personal(), store.settings().redaction().patterns()),
                settings.bodyBytesMax());
    }

    /**
     * Returns a pattern for redaction placeholders, such as {@code [secret]} or {@code [secret-2]}, also with
     * percent-encoded brackets. It covers the given kinds of secrets, and the placeholders of client-side redaction.
     */
    static Pattern placeholderPattern(Collection<String> kinds) {
        return Pattern.compile(kinds.stream()
                .map(kind -> "|" + Pattern.quote(kind))
                .collect(Collectors.joining("", "(?:\\[|%5B)(?:secret|binary|(?i:redacted)", ")(?:-\\d+)?(?:]|%5D)")));
    }

    /** Returns the kinds of the placeholders inserted so far. */
    List<String> placeholderKinds() {
        return List.copyOf(textRedactor.counts().keySet());
    }

    /**
     * Returns the redacted locations, such as {@code /headers/cookie} or {@code /body/user/password}. After the first
     * 100, only the top-level segment is recorded.
     */
    List<String> locations() {
        return List.copyOf(locations);
    }

    /**
     * Learns the values of secret headers, so that they are redacted wherever else they appear. The text redactor
     * remembers each secret that it is applied to, so its results are discarded here.
     */
    void learnSecrets(Map<String, String> headers) {
        headers.forEach((name, value) -> {
            if (SecretFieldFinder.isSecret(name) && value.length() <= HEADER_CHARS_MAX) {
                var _ = textRedactor.apply(name, value);
                // Also learn the credential without its scheme, such as "Bearer".
                var _ = textRedactor.apply(name, value.substring(value.indexOf(' ') + 1));
                LONG_COOKIE.matcher(value).results().forEach(cookie -> textRedactor.apply(name, cookie.group(1)));
            }
        });
    }

    /**
     * Runs a second pass if the first found secrets, because a value can appear before the field that identifies it as
     * secret.
     */
    <T> T redactInTwoPasses(Supplier<T> redact) {
        Map<String, Integer> countsBefore = textRedactor.counts();
        cache.clear();
        T first = redact.get();
        cache.clear();
        return textRedactor.counts().equals(countsBefore) ? first : redact.get();
    }

    HttpBodyText decodeBody(byte[] body, boolean truncated, Map<String, String> headers) {
        return HttpBodyText.of(body, truncated, headers.getOrDefault("content-type", ""), readBytesMax());
    }

    int readBytesMax() {
        return bodyBytesMax + MARGIN_BYTES;
    }

    /**
     * Redacts the headers and body of a request or response.
     *
     * @param prefix the prefix of the location names, such as {@code response_}
     */
    RedactedHttpMessage redactMessage(String prefix, Map<String, String> headers, HttpBodyText body) {
        Map<String, String> redactedHeaders = new TreeMap<>();
        headers.entrySet().stream().limit(HEADERS_MAX).forEach(header -> {
            String location = "/" + prefix + "headers/" + header.getKey();
            String value = header.getValue();
            // The header name is sanitized too, because it becomes a JSON field name, in which an unpaired surrogate
            // cannot be parsed.
            redactedHeaders.put(
                    redactText(
                            location,
                            TextTruncation.truncate(
                                    InvisibleCharacterFilter.strip(header.getKey()), LOCATION_CHARS_MAX)),
                    recordIfChanged(
                            location, value, value.length() > HEADER_CHARS_MAX ? "[redacted]" : redactHeader(header)));
        });
        String text = redactBody(
                "/" + prefix + "body", body.text(), headers.getOrDefault("content-type", ""), /* canHaveParts= */ true);
        boolean isTruncated = body.truncated() || body.text().getBytes(StandardCharsets.UTF_8).length > bodyBytesMax;
        return new RedactedHttpMessage(
                redactedHeaders, isTruncated ? truncateToLimit(text) : text, isTruncated, body.binary());
    }

    /** Truncates the text to the body limit in UTF-8 bytes, without splitting a character. */
    private String truncateToLimit(String text) {
        CharBuffer rest = CharBuffer.wrap(text);
        var _ = StandardCharsets.UTF_8.newEncoder().encode(rest, ByteBuffer.allocate(bodyBytesMax), true);
        return text.substring(0, rest.position());
    }

    private String redactHeader(Map.Entry<String, String> header) {
        String value = header.getValue();
        String[] url = value.split("\\?", 2);
        boolean isUrl =
                (value.startsWith("/") || value.contains("://")) && !SecretFieldFinder.isSecret(header.getKey());
        return redactField(
                header.getKey(),
                isUrl ? redactSegments(url[0]) + (url.length == 1 ? "" : "?" + redactParameters("", url[1])) : value);
    }

    String redactText(String location, String text) {
        return recordIfChanged(location, text, redactField("", text));
    }

    String redactPath(String location, String path) {
        return recordIfChanged(location, path, redactField("", redactSegments(path)));
    }

    /** Redacts each path segment separately, because it may be percent-encoded or equal a learned secret. */
    private String redactSegments(String path) {
        return Stream.of(path.split("/", -1))
                .map(segment -> {
                    String decoded = PercentEncoding.decode(segment);
                    String redactedValue = redactField("", decoded);
                    return redactedValue.equals(decoded) ? segment : PercentEncoding.encodeForm(redactedValue);
                })
                .collect(Collectors.joining("/"));
    }

    /** Redacts a query string or a URL-encoded form. With an empty {@code location}, no locations are recorded. */
    String redactParameters(String location, String text) {
        StringJoiner result = new StringJoiner("&");
        for (String pair : text.split("&", -1)) {
            String[] parts = pair.split("=", 2);
            String name = PercentEncoding.decodeForm(parts[0]);
            String value = parts.length == 1 ? "" : PercentEncoding.decodeForm(parts[1]);
            String redactedName = redactField("", name);
            String redactedValue = redactParameterValue(name, value);
            String redacted = redactedValue.equals(value) && redactedName.equals(name)
                    ? pair
                    : (redactedName.equals(name) ? parts[0] : PercentEncoding.encodeForm(redactedName))
                            + (parts.length == 1 ? "" : "=" + PercentEncoding.encodeForm(redactedValue));
            result.add(location.isEmpty() ? redacted : recordIfChanged(location + "/" + name, pair, redacted));
        }
        return result.toString();
    }

    /**
     * Redacts a parameter's value. Some names, such as {@code key} and {@code user[pwd]}, are secret only as
     * parameters, so they are tested by redacting a dummy query string.
     */
    private String redactParameterValue(String name, String value) {
        String probe = "?" + name + "=x";
        boolean isSecret = (name.equals("key") || name.equals("code") || name.endsWith("]"))
                && !redactField("", probe).equals(probe);
        return redactField(isSecret ? "secret" : name, value);
    }

    /** Detects the format from the content, because the Content-Type is often wrong. */
    private String redactBody(String location, String text, String contentType, boolean canHaveParts) {
        List<HttpBodyText.Part> parts = canHaveParts ? HttpBodyText.parts(text, contentType) : List.of();
        if (!parts.isEmpty()) {
            return parts.stream().map(part -> redactPart(location, part)).collect(Collectors.joining());
        }
        String start = text.stripLeading();
        if (start.startsWith("{") || start.startsWith("[")) {
            return JsonRedactor.redact(this, location, text);
        }
        if (start.startsWith("<")) {
            return redactText(location, redactMarkup(location, text));
        }
        // An unencoded form value can contain an ampersand, so the whole text is scanned too.
        return redactText(
                location,
                contentType.contains("urlencoded") || FORM.matcher(text).matches()
                        ? redactParameters(location, text)
                        : text);
    }

    private String redactPart(String location, HttpBodyText.Part part) {
        Matcher nameMatcher = PART_NAME.matcher(part.head());
        String name = nameMatcher.find() ? nameMatcher.group(1) : "";
        String partLocation = name.isEmpty() ? location : location + "/" + name;
        String content = recordIfChanged(
                partLocation,
                part.content(),
                redactParameterValue(
                        name, redactBody(partLocation, part.content(), part.type(), /* canHaveParts= */ false)));
        // Redact the part headers line by line to preserve their CRLF terminators.
        return Stream.of(part.head().split("\r\n", -1))
                        .map(line -> redactText(partLocation, line))
                        .collect(Collectors.joining("\r\n"))
                + content
                + part.end();
    }

    private String redactMarkup(String location, String original) {
        String text = original;
        for (Pattern pattern : MARKUP) {
            StringBuilder result = new StringBuilder();
            int copied = 0;
            for (Matcher match = pattern.matcher(text); match.find(); ) {
                if (SecretFieldFinder.isSecret(match.group(1))) {
                    result.append(text, copied, match.start(2)).append(redactField(match.group(1), match.group(2)));
                    copied = match.end(2);
                }
            }
            text = result.append(text, copied, text.length()).toString();
        }
        return recordIfChanged(location, original, text);
    }

    /**
     * Returns the value with its secrets replaced by placeholders.
     *
     * @param name the field name, which can mark the whole value as secret; empty for an unnamed value
     */
    String redactField(String name, String value) {
        if (cache.size() == CACHE_ENTRIES_MAX) {
            cache.clear();
        }
        return cache.computeIfAbsent(List.of(name, value), _ -> {
            String redacted = value.isEmpty() ? value : textRedactor.apply(name, value);
            // The text redactor also strips invisible characters. If that is the only change, keep the original.
            return redacted.equals(InvisibleCharacterFilter.strip(value)) ? value : redacted;
        });
    }

    private String recordIfChanged(String location, String original, String redacted) {
        if (!redacted.equals(original) || original.equals(HttpBodyText.BINARY)) {
            recordLocation(location, () -> "");
        }
        return redacted;
    }

    /** Records a location after redacting it, because a field name can itself be a secret. */
    void recordLocation(String location, Supplier<String> suffix) {
        locations.add(
                locations.size() < LOCATIONS_MAX && locationReports++ < LOCATION_REPORTS_MAX
                        ? TextTruncation.abridge(
                                redactField(
                                        "", TextTruncation.truncate(location + suffix.get(), 2 * LOCATION_CHARS_MAX)),
                                LOCATION_CHARS_MAX)
                        : "/" + location.split("/", 3)[1]);
    }
}
