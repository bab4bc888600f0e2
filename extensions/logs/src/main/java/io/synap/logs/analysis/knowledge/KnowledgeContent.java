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
 * An entry's user-written fields. A text that is not given is empty. Immutable.
 *
 * @param template of a message, with {@code <*>} for its variables
 * @param example a message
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
     * With those of its fields that the object has.
     *
     * @throws io.synap.protocol.error.SynapException INVALID_ARGUMENT
     */
    KnowledgeContent with(JsonNode given) {
        KnowledgeContent next = new KnowledgeContent(
                text(given, "title", title, TITLE_CHARS_MAX).strip(),
                texts(given, "pattern_ids", patternIds, StoredPatternReader::isId, "ids such as p0c9d87d0272ffbad"),
                text(given, "template", template, MESSAGE_CHARS_MAX),
                text(given, "example", example, MESSAGE_CHARS_MAX),
                text(given, "cause", cause, CAUSE_CHARS_MAX),
                text(given, "solution", solution, SOLUTION_CHARS_MAX),
                texts(given, "tags", tags, TAG.asMatchPredicate(), "words of up to 50 letters, digits and ._:/+#-"),
                texts(
                        given,
                        "links",
                        links,
                        KnowledgeContent::isLink,
                        "http or https addresses without a password, of up to " + LINK_CHARS_MAX + " characters"),
                text(given, "visibility", visibility, TITLE_CHARS_MAX));
        if (next.title.isEmpty() || next.title.chars().anyMatch(Character::isISOControl)) {
            throw ExtensionRequest.invalid("an entry needs a title of one line");
        }
        if (next.cause.isBlank() && next.solution.isBlank()) {
            throw ExtensionRequest.invalid("an entry needs a cause or a solution");
        }
        if (!List.of(PRIVATE, PUBLIC).contains(next.visibility)) {
            throw ExtensionRequest.invalid("visibility must be private or public");
        }
        return next;
    }

    private static String text(JsonNode given, String name, String otherwise, int charsMax) {
        if (!given.hasNonNull(name)) {
            return otherwise;
        }
        JsonNode value = given.get(name);
        if (!value.isTextual() || value.textValue().length() > charsMax) {
            throw ExtensionRequest.invalid(name + " must be a string of at most " + charsMax + " characters");
        }
        return value.textValue();
    }

    private static List<String> texts(
            JsonNode given, String name, List<String> otherwise, Predicate<String> isValid, String wanted) {
        if (!given.hasNonNull(name)) {
            return otherwise;
        }
        JsonNode values = given.get(name);
        String rule = name + " must be an array of at most " + ITEMS_MAX + " " + wanted;
        if (!values.isArray() || values.size() > ITEMS_MAX) {
            throw ExtensionRequest.invalid(rule);
        }
        for (JsonNode each : values) {
            if (!each.isTextual() || !isValid.test(each.textValue())) {
                // Only its start, because a refused link can have a password.
                throw ExtensionRequest.invalid(rule + "; one starts with " + TextTruncation.cut(each.toString(), 9));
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
        } catch (URISyntaxException other) {
            return false;
        }
    }
}
