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
 * Redacts the parts of one request and its response, and notes the places. A text without a secret stays as it is, byte for byte,
 * so that it can be sent again. Confined to one thread.
 */
final class HttpRedactor {
    static final int PLACE_CHARS_MAX = 300;

    private static final int PLACES_MAX = 100;

    /** Bounds the work for places that repeat. */
    private static final int NOTES_MAX = 500;

    private static final int RESULTS_MAX = 4096;
    private static final int HEADERS_MAX = 100;
    private static final int HEADER_CHARS_MAX = 8192;

    /** Is read beyond the limit of a body, so that a secret at the limit is whole when it is searched for. */
    private static final int MARGIN_BYTES = 2048;

    /** A shorter value of a cookie, such as a language, is not looked for in other places. */
    private static final Pattern LONG_COOKIE = Pattern.compile("=\"?([^\\s;,\"]{16,}+)");

    private static final Pattern FORM = Pattern.compile("[\\w.%\\[\\]-]++=\\S*+");
    private static final Pattern PART_NAME = Pattern.compile("(?i)[; ]name=\"?([^\";\\r\\n]*+)");

    /** An element of XML, and an element of HTML such as a hidden input. The groups are a name and its value. */
    private static final List<Pattern> MARKUP = List.of(
            Pattern.compile("<([\\w:.-]++)[^<>]*+(?<!/)>\\s*+(?:<!\\[CDATA\\[)?+((?<=CDATA\\[)[^\\]]++|[^<]++)"),
            Pattern.compile("\\bname=[\"']([^\"'<>]{1,100})[\"'][^<>]{0,200}?\\b(?:value|content)=[\"']([^\"']++)"));

    private final TextRedactor redaction;
    private final int bytesMax;
    private final Set<String> places = new LinkedHashSet<>();

    /** Of the present pass, by name and value. The names of JSON repeat, and a search costs far more than a lookup. */
    private final Map<List<String>, String> results = new HashMap<>();

    private int notes;

    HttpRedactor(RedactionSettings settings, int bodyBytesMax) {
        this(new TextRedactor(settings), bodyBytesMax);
    }

    private HttpRedactor(TextRedactor redaction, int bodyBytesMax) {
        this.redaction = redaction;
        this.bytesMax = bodyBytesMax;
    }

    /** One that knows the same secrets, and has places of its own. */
    HttpRedactor sibling() {
        return new HttpRedactor(redaction, bytesMax);
    }

    static HttpRedactor of(LogProjectStore store, HttpReplaySettings settings) {
        return new HttpRedactor(
                new RedactionSettings(
                        settings.personal(), store.settings().redaction().patterns()),
                settings.bodyBytesMax());
    }

    /** Finds the placeholders of these kinds, and those of a service that redacts its captures itself. */
    static Pattern placeholders(Collection<String> kinds) {
        return Pattern.compile(kinds.stream()
                .map(kind -> "|" + Pattern.quote(kind))
                .collect(Collectors.joining("", "(?:\\[|%5B)(?:secret|binary|(?i:redacted)", ")(?:-\\d+)?(?:]|%5D)")));
    }

    /** The kinds of the placeholders so far. */
    List<String> kinds() {
        return List.copyOf(redaction.counts().keySet());
    }

    /** Such as {@code /headers/cookie} or {@code /body/user/password}. Beyond the first hundred they name only the part. */
    List<String> places() {
        return List.copyOf(places);
    }

    /** Notes the secrets of headers, so that they are also found where nothing marks them. */
    void learn(Map<String, String> headers) {
        headers.forEach((name, value) -> {
            if (SecretFieldFinder.isSecret(name) && value.length() <= HEADER_CHARS_MAX) {
                var _ = redaction.apply(name, value);
                var _ = redaction.apply(name, value.substring(value.indexOf(' ') + 1));
                LONG_COOKIE.matcher(value).results().forEach(cookie -> redaction.apply(name, cookie.group(1)));
            }
        });
    }

    /** Repeats a redaction that has found further secrets, because they can also stand before the name that marks them. */
    <T> T thoroughly(Supplier<T> redact) {
        Map<String, Integer> known = redaction.counts();
        results.clear();
        T first = redact.get();
        results.clear();
        return redaction.counts().equals(known) ? first : redact.get();
    }

    HttpBodyText read(byte[] body, boolean truncated, Map<String, String> headers) {
        return HttpBodyText.of(body, truncated, headers.getOrDefault("content-type", ""), readBytesMax());
    }

    int readBytesMax() {
        return bytesMax + MARGIN_BYTES;
    }

    /** @param prefix of the names of its places */
    RedactedHttpMessage message(String prefix, Map<String, String> headers, HttpBodyText body) {
        Map<String, String> shown = new TreeMap<>();
        headers.entrySet().stream().limit(HEADERS_MAX).forEach(header -> {
            String place = "/" + prefix + "headers/" + header.getKey();
            String value = header.getValue();
            // JSON with half a surrogate pair in a name cannot be read again.
            shown.put(
                    text(place, TextTruncation.cut(InvisibleCharacterFilter.of(header.getKey()), PLACE_CHARS_MAX)),
                    noted(place, value, value.length() > HEADER_CHARS_MAX ? "[redacted]" : header(header)));
        });
        String text = body("/" + prefix + "body", body.text(), headers.getOrDefault("content-type", ""), true);
        boolean isCut = body.truncated() || body.text().getBytes(StandardCharsets.UTF_8).length > bytesMax;
        return new RedactedHttpMessage(shown, isCut ? start(text) : text, isCut, body.binary());
    }

    private String start(String text) {
        CharBuffer rest = CharBuffer.wrap(text);
        var _ = StandardCharsets.UTF_8.newEncoder().encode(rest, ByteBuffer.allocate(bytesMax), true);
        return text.substring(0, rest.position());
    }

    private String header(Map.Entry<String, String> header) {
        String value = header.getValue();
        String[] url = value.split("\\?", 2);
        boolean isUrl =
                (value.startsWith("/") || value.contains("://")) && !SecretFieldFinder.isSecret(header.getKey());
        return field(
                header.getKey(), isUrl ? segments(url[0]) + (url.length == 1 ? "" : "?" + pairs("", url[1])) : value);
    }

    String text(String place, String text) {
        return noted(place, text, field("", text));
    }

    String path(String place, String path) {
        return noted(place, path, field("", segments(path)));
    }

    /** A segment can be percent-encoded, or a secret that is known from elsewhere. */
    private String segments(String path) {
        return Stream.of(path.split("/", -1))
                .map(segment -> {
                    String plain = PercentEncoding.decode(segment);
                    String shown = field("", plain);
                    return shown.equals(plain) ? segment : PercentEncoding.encodeForm(shown);
                })
                .collect(Collectors.joining("/"));
    }

    /** A query or a form. */
    String pairs(String place, String text) {
        StringJoiner all = new StringJoiner("&");
        for (String pair : text.split("&", -1)) {
            String[] parts = pair.split("=", 2);
            String name = PercentEncoding.decodeForm(parts[0]);
            String value = parts.length == 1 ? "" : PercentEncoding.decodeForm(parts[1]);
            String shownName = field("", name);
            String shown = named(name, value);
            String redacted = shown.equals(value) && shownName.equals(name)
                    ? pair
                    : (shownName.equals(name) ? parts[0] : PercentEncoding.encodeForm(shownName))
                            + (parts.length == 1 ? "" : "=" + PercentEncoding.encodeForm(shown));
            all.add(place.isEmpty() ? redacted : noted(place + "/" + name, pair, redacted));
        }
        return all.toString();
    }

    /** Some names, such as {@code key} and {@code user[pwd]}, are secret only as parameters. */
    private String named(String name, String value) {
        String probe = "?" + name + "=x";
        boolean isSecret = (name.equals("key") || name.equals("code") || name.endsWith("]"))
                && !field("", probe).equals(probe);
        return field(isSecret ? "secret" : name, value);
    }

    /** The content decides, because a Content-Type is often wrong. */
    private String body(String place, String text, String contentType, boolean canHaveParts) {
        List<HttpBodyText.Part> parts = canHaveParts ? HttpBodyText.parts(text, contentType) : List.of();
        if (!parts.isEmpty()) {
            return parts.stream().map(part -> part(place, part)).collect(Collectors.joining());
        }
        String start = text.stripLeading();
        if (start.startsWith("{") || start.startsWith("[")) {
            return JsonRedactor.redact(this, place, text);
        }
        if (start.startsWith("<")) {
            return text(place, markup(place, text));
        }
        // A value of a form that is not encoded can contain an ampersand, so the whole is searched too.
        return text(
                place, contentType.contains("urlencoded") || FORM.matcher(text).matches() ? pairs(place, text) : text);
    }

    private String part(String place, HttpBodyText.Part part) {
        Matcher named = PART_NAME.matcher(part.head());
        String name = named.find() ? named.group(1) : "";
        String here = name.isEmpty() ? place : place + "/" + name;
        String content = noted(here, part.content(), named(name, body(here, part.content(), part.type(), false)));
        // The lines of a head keep their ends.
        return Stream.of(part.head().split("\r\n", -1))
                        .map(line -> text(here, line))
                        .collect(Collectors.joining("\r\n"))
                + content
                + part.end();
    }

    private String markup(String place, String original) {
        String text = original;
        for (Pattern pattern : MARKUP) {
            StringBuilder result = new StringBuilder();
            int copied = 0;
            for (Matcher match = pattern.matcher(text); match.find(); ) {
                if (SecretFieldFinder.isSecret(match.group(1))) {
                    result.append(text, copied, match.start(2)).append(field(match.group(1), match.group(2)));
                    copied = match.end(2);
                }
            }
            text = result.append(text, copied, text.length()).toString();
        }
        return noted(place, original, text);
    }

    /** @param name empty if the value has none */
    String field(String name, String value) {
        if (results.size() == RESULTS_MAX) {
            results.clear();
        }
        return results.computeIfAbsent(List.of(name, value), _ -> {
            String redacted = value.isEmpty() ? value : redaction.apply(name, value);
            return redacted.equals(InvisibleCharacterFilter.of(value)) ? value : redacted;
        });
    }

    private String noted(String place, String original, String redacted) {
        if (!redacted.equals(original) || original.equals(HttpBodyText.BINARY)) {
            note(place, () -> "");
        }
        return redacted;
    }

    /** A name in a place can be a secret itself. */
    void note(String place, Supplier<String> below) {
        places.add(
                places.size() < PLACES_MAX && notes++ < NOTES_MAX
                        ? TextTruncation.abridge(
                                field("", TextTruncation.cut(place + below.get(), 2 * PLACE_CHARS_MAX)),
                                PLACE_CHARS_MAX)
                        : "/" + place.split("/", 3)[1]);
    }
}
