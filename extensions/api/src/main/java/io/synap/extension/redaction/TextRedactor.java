package io.synap.extension.redaction;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.TextNode;
import io.synap.extension.text.BoundedRegexCompiler;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.protocol.error.SynapException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Replaces secrets and personal data with placeholders such as {@code [ip-2]}, in linear time. Use one instance per
 * prompt or document, so that equal values get the same placeholder. Redact before truncating, because partial values
 * may go undetected. Confined to one thread.
 */
public final class TextRedactor {

    /** Values beyond these count and length limits get an unnumbered placeholder. */
    private static final int VALUES_MAX = 10_000;

    private static final int VALUE_CHARS_MAX = 256;

    /** A token that may repeat a secret found by its field name. */
    private static final Pattern WORD = Pattern.compile("[^\\s\"'=:,;()<>\\[\\]{}]{6,}+");

    private static final Pattern ORDINARY_WORD = Pattern.compile("[A-Z]?[a-z]++\\.?");

    private final RedactionSettings settings;
    private final Map<String, String> placeholders = new HashMap<>();
    private final Map<String, Integer> countsByKind = new HashMap<>();

    public TextRedactor(RedactionSettings settings) {
        this.settings = settings;
    }

    /**
     * Compiles redaction settings.
     *
     * @param personal whether to redact personal data as well as secrets
     * @param regexes custom patterns by placeholder name
     * @throws IllegalArgumentException if a regular expression is invalid
     */
    public static RedactionSettings settings(boolean personal, Map<String, String> regexes) {
        Map<String, com.google.re2j.Pattern> patterns = new TreeMap<>();
        regexes.forEach((name, regex) -> patterns.put(name, new BoundedRegexCompiler().compile(regex)));
        return new RedactionSettings(personal, patterns);
    }

    /**
     * Redacts a string. Applies {@link InvisibleCharacterFilter} first, because invisible characters could hide a
     * secret.
     */
    public String apply(String original) {
        String text = InvisibleCharacterFilter.strip(original);
        String prefilterText = SensitiveValuePattern.prefilterText(text);
        List<RedactionSpan> spans = findSecrets(text, prefilterText);
        if (settings.personal()) {
            SensitiveValuePattern.PERSONAL.forEach(
                    valuePattern -> valuePattern.collectSpans(text, prefilterText, spans));
        }
        settings.patterns().forEach((kind, pattern) -> findCustomPattern(kind, pattern, text, spans));
        return spans.isEmpty() ? text : replace(text, spans);
    }

    /**
     * Returns a copy with all strings and field names redacted. Values of secret-named fields are replaced entirely.
     */
    public JsonNode apply(JsonNode json) {
        int secretCountBefore = countsByKind.getOrDefault(RedactionSpan.SECRET, 0);
        JsonNode copy = redactedCopy(json);
        // Run a second pass if secrets were found, because a value can appear before the text that identifies it as
        // secret.
        return countsByKind.getOrDefault(RedactionSpan.SECRET, 0) == secretCountBefore ? copy : redactedCopy(json);
    }

    /** Learns the secrets in a text, so that they are also redacted in text derived from it. */
    public void learn(String original) {
        if (original.isEmpty()) {
            return;
        }
        String text = InvisibleCharacterFilter.strip(original);
        var _ = findSecrets(text, SensitiveValuePattern.prefilterText(text));
    }

    private List<RedactionSpan> findSecrets(String text, String prefilterText) {
        List<RedactionSpan> spans = new ArrayList<>();
        SecretFieldFinder.collectSecretSpans(text, spans);
        SensitiveValuePattern.SECRETS.forEach(valuePattern -> valuePattern.collectSpans(text, prefilterText, spans));
        findKnownSecrets(text, spans);
        return spans;
    }

    private JsonNode redactedCopy(JsonNode json) {
        if (json instanceof ArrayNode array) {
            return SnakeCaseJson.MAPPER
                    .createArrayNode()
                    .addAll(array.valueStream().map(this::redactedCopy).toList());
        }
        if (json instanceof ObjectNode object) {
            ObjectNode copy = SnakeCaseJson.object();
            object.forEachEntry(
                    (name, value) -> copy.set(apply(name), redactField(InvisibleCharacterFilter.strip(name), value)));
            return copy;
        }
        return json.isTextual() ? TextNode.valueOf(apply(json.textValue())) : json;
    }

    /** Redacts a value whose field name is stored separately, such as a log attribute. */
    public String apply(String name, String value) {
        return redactField(InvisibleCharacterFilter.strip(name), TextNode.valueOf(value))
                .asText();
    }

    /** The number of distinct redacted values, by kind. */
    public Map<String, Integer> counts() {
        return Map.copyOf(countsByKind);
    }

    private JsonNode redactField(String name, JsonNode value) {
        String text = value.isValueNode() ? value.asText() : value.toString();
        return SecretFieldFinder.isSecret(name) && SecretFieldFinder.shouldRedact(name, text)
                ? TextNode.valueOf(placeholder(RedactionSpan.SECRET, text))
                : redactedCopy(value);
    }

    /** Adds spans for unlabeled occurrences of previously found secrets, except ordinary words. */
    private void findKnownSecrets(String text, List<RedactionSpan> spans) {
        // Assign placeholder numbers in text order.
        spans.sort(Comparator.comparingInt(RedactionSpan::start).thenComparingInt(span -> -span.end()));
        int end = 0;
        for (RedactionSpan span : spans) {
            if (span.start() >= end) {
                var _ = placeholder(RedactionSpan.SECRET, text.substring(span.start(), span.end()));
                end = span.end();
            }
        }
        Matcher word = WORD.matcher(text);
        while (countsByKind.containsKey(RedactionSpan.SECRET) && word.find()) {
            int last = text.charAt(word.end() - 1) == '.' ? word.end() - 1 : word.end();
            String value = text.substring(word.start(), last);
            if (placeholders.containsKey(RedactionSpan.SECRET + ' ' + value)
                    && !ORDINARY_WORD.matcher(value).matches()) {
                spans.add(new RedactionSpan(word.start(), last, RedactionSpan.SECRET));
            }
        }
    }

    private static void findCustomPattern(
            String kind, com.google.re2j.Pattern pattern, String text, List<RedactionSpan> spans) {
        int group = Math.min(1, pattern.groupCount());
        try {
            var _ = new BoundedRegexCompiler().forEachMatch(pattern, text, match -> {
                if (match.end(group) > match.start(group)) {
                    spans.add(new RedactionSpan(match.start(group), match.end(group), kind));
                }
            });
        } catch (SynapException e) {
            // Fail closed: redact the whole text if the regex exceeds its work limit.
            spans.add(new RedactionSpan(0, text.length(), kind));
        }
    }

    /** Replaces the spans. Overlapping spans are merged and take the kind of the first. */
    private String replace(String text, List<RedactionSpan> spans) {
        spans.sort(Comparator.comparingInt(RedactionSpan::start));
        StringBuilder result = new StringBuilder();
        int copied = 0;
        int next = 0;
        while (next < spans.size()) {
            RedactionSpan first = spans.get(next++);
            int end = first.end();
            while (next < spans.size() && spans.get(next).start() < end) {
                RedactionSpan other = spans.get(next++);
                // In a URL, password@host looks like an email address. Keep the host.
                boolean isHost = other.kind().equals("email") && text.startsWith("@", end);
                end = isHost ? end : Math.max(end, other.end());
            }
            result.append(text, copied, first.start())
                    .append(placeholder(first.kind(), text.substring(first.start(), end)));
            copied = end;
        }
        return result.append(text, copied, text.length()).toString();
    }

    /**
     * Returns the value's placeholder. An unseen value gets the next number and is remembered, so that later
     * occurrences are recognized.
     */
    private String placeholder(String kind, String value) {
        String key = kind + ' ' + value;
        if (value.length() > VALUE_CHARS_MAX || (placeholders.size() >= VALUES_MAX && !placeholders.containsKey(key))) {
            countsByKind.putIfAbsent(kind, 0);
            return "[" + kind + "]";
        }
        return placeholders.computeIfAbsent(
                key, _ -> "[" + kind + "-" + countsByKind.merge(kind, 1, Integer::sum) + "]");
    }
}
