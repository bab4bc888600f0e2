package io.synap.logs.analysis.knowledge;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.extension.command.ExtensionRequest;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.extension.text.TextTruncation;
import io.synap.logs.mining.pattern.StoredPatternReader;
import java.net.URI;
import java.net.URISyntaxException;
import java.util.List;
import java.util.function.Predicate;
import java.util.regex.Pattern;

/**
 * The user-written fields of a knowledge entry. Missing strings are empty. Immutable.
 *
 * @param template a message template with {@code <*>} wildcards
 * @param example an example message
 */
record KnowledgeContent(
        String title,
        List<String> patternIds,
        String template,
        String example,
        String cause,
        String solution,
        List<String> tags,
        List<String> links,
        String visibility) {
    static final String PRIVATE = "private";
    static final String PUBLIC = "public";
    static final KnowledgeContent EMPTY =
            new KnowledgeContent("", List.of(), "", "", "", "", List.of(), List.of(), PRIVATE);
    static final int MESSAGE_CHARS_MAX = 4000;

    private static final int TITLE_CHARS_MAX = 200;
    private static final int CAUSE_CHARS_MAX = 4000;
    private static final int SOLUTION_CHARS_MAX = 16_000;
    private static final int ITEMS_MAX = 20;
    private static final int LINK_CHARS_MAX = 1000;
    private static final Pattern TAG = Pattern.compile("[\\p{L}\\p{N}][\\p{L}\\p{M}\\p{N}._:/+#-]{0,49}");

    boolean published() {
        return visibility.equals(PUBLIC);
    }

    ObjectNode json() {
        return SnakeCaseJson.MAPPER.valueToTree(this);
    }

    /**
     * Returns a validated copy with the JSON object's fields applied.
     *
     * @throws io.synap.protocol.error.SynapException INVALID_ARGUMENT
     */
    KnowledgeContent with(JsonNode fields) {
        KnowledgeContent updated = new KnowledgeContent(
                text(fields, "title", title, TITLE_CHARS_MAX).strip(),
                texts(fields, "pattern_ids", patternIds, StoredPatternReader::isId, "ids such as p0c9d87d0272ffbad"),
                text(fields, "template", template, MESSAGE_CHARS_MAX),
                text(fields, "example", example, MESSAGE_CHARS_MAX),
                text(fields, "cause", cause, CAUSE_CHARS_MAX),
                text(fields, "solution", solution, SOLUTION_CHARS_MAX),
                texts(fields, "tags", tags, TAG.asMatchPredicate(), "words of up to 50 letters, digits and ._:/+#-"),
                texts(
                        fields,
                        "links",
                        links,
                        KnowledgeContent::isLink,
                        "http or https addresses without a password, of up to " + LINK_CHARS_MAX + " characters"),
                text(fields, "visibility", visibility, TITLE_CHARS_MAX));
        if (updated.title.isEmpty() || updated.title.chars().anyMatch(Character::isISOControl)) {
            throw ExtensionRequest.invalid("an entry needs a title of one line");
        }
        if (updated.cause.isBlank() && updated.solution.isBlank()) {
            throw ExtensionRequest.invalid("an entry needs a cause or a solution");
        }
        if (!List.of(PRIVATE, PUBLIC).contains(updated.visibility)) {
            throw ExtensionRequest.invalid("visibility must be private or public");
        }
        return updated;
    }

    private static String text(JsonNode fields, String name, String fallback, int charsMax) {
        if (!fields.hasNonNull(name)) {
            return fallback;
        }
        JsonNode value = fields.get(name);
        if (!value.isTextual() || value.textValue().length() > charsMax) {
            throw ExtensionRequest.invalid(name + " must be a string of at most " + charsMax + " characters");
        }
        return value.textValue();
    }

    private static List<String> texts(
            JsonNode fields, String name, List<String> fallback, Predicate<String> isValid, String expected) {
        if (!fields.hasNonNull(name)) {
            return fallback;
        }
        JsonNode values = fields.get(name);
        String rule = name + " must be an array of at most " + ITEMS_MAX + " " + expected;
        if (!values.isArray() || values.size() > ITEMS_MAX) {
            throw ExtensionRequest.invalid(rule);
        }
        for (JsonNode value : values) {
            if (!value.isTextual() || !isValid.test(value.textValue())) {
                // Quote only a prefix, because a rejected link may contain a password.
                throw ExtensionRequest.invalid(
                        rule + "; one starts with " + TextTruncation.truncate(value.toString(), 9));
            }
        }
        return values.valueStream().map(JsonNode::textValue).distinct().toList();
    }

    private static boolean isLink(String text) {
        try {
            URI link = new URI(text);
            return text.length() <= LINK_CHARS_MAX
                    && ("http".equalsIgnoreCase(link.getScheme()) || "https".equalsIgnoreCase(link.getScheme()))
                    && link.getRawAuthority() != null
                    && !link.getRawAuthority().contains("@");
        } catch (URISyntaxException e) {
            return false;
        }
    }
}
