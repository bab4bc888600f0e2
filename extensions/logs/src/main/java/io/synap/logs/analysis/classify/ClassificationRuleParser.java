package io.synap.logs.analysis.classify;

import io.synap.extension.command.ExtensionRequest;
import io.synap.extension.command.ResourceIds;
import io.synap.protocol.error.SynapException;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.yaml.snakeyaml.LoaderOptions;
import org.yaml.snakeyaml.composer.Composer;
import org.yaml.snakeyaml.error.MarkedYAMLException;
import org.yaml.snakeyaml.error.YAMLException;
import org.yaml.snakeyaml.nodes.MappingNode;
import org.yaml.snakeyaml.nodes.Node;
import org.yaml.snakeyaml.nodes.NodeTuple;
import org.yaml.snakeyaml.nodes.ScalarNode;
import org.yaml.snakeyaml.nodes.SequenceNode;
import org.yaml.snakeyaml.parser.ParserImpl;
import org.yaml.snakeyaml.reader.StreamReader;
import org.yaml.snakeyaml.resolver.Resolver;

/**
 * Parses classification rules from YAML or JSON. Works on the node tree, which provides line numbers and never
 * instantiates tagged types. Stateless.
 */
final class ClassificationRuleParser {
    static final int BYTES_MAX = 64 * 1024;

    private static final int RULES_MAX = 200;
    private static final int PHRASES_MAX = 2_000;
    private static final int DEPTH_MAX = 8;
    private static final int WEIGHT_MAX = 100;
    /** The default weight, which exceeds the combined score of the built-in rules for any category. */
    private static final int WEIGHT_DEFAULT = 25;

    private static final int QUOTED_CHARS_MAX = 64;

    private static final List<String> KEYS =
            List.of("id", "category", "severity", "weight", "failure", "enabled", "any", "with", "unless");

    private ClassificationRuleParser() {}

    /** @throws SynapException INVALID_ARGUMENT, with the line number in the message */
    static List<ClassificationRule> read(String text) {
        if (text.getBytes(StandardCharsets.UTF_8).length > BYTES_MAX) {
            throw tooLarge();
        }
        Node root = compose(text);
        if (root == null) {
            return List.of();
        }
        Node list = members(root, List.of("rules")).get("rules");
        if (!(list instanceof SequenceNode sequence)) {
            throw invalidAt(list == null ? root : list, "rules must be a list");
        }
        Map<String, ClassificationRule> rules = new LinkedHashMap<>();
        int phrases = 0;
        for (Node ruleNode : sequence.getValue()) {
            ClassificationRule rule = parseRule(ruleNode);
            if (rules.put(rule.id(), rule) != null) {
                throw invalidAt(ruleNode, "an earlier rule has the id " + rule.id());
            }
            phrases += rule.any().size() + rule.with().size() + rule.unless().size();
            if (rules.size() > RULES_MAX || phrases > PHRASES_MAX) {
                throw invalidAt(
                        ruleNode, "a project has at most " + RULES_MAX + " rules with " + PHRASES_MAX + " phrases");
            }
        }
        return List.copyOf(rules.values());
    }

    static SynapException tooLarge() {
        return ExtensionRequest.invalid("the rules of a project have at most " + BYTES_MAX + " bytes");
    }

    private static @Nullable Node compose(String text) {
        LoaderOptions options = new LoaderOptions();
        options.setNestingDepthLimit(DEPTH_MAX);
        // JSON may be indented with tabs, and YAML may not.
        String yaml = text.stripLeading().startsWith("{") ? text.replace('\t', ' ') : text;
        try {
            return new Composer(new ParserImpl(new StreamReader(yaml), options), new Resolver(), options)
                    .getSingleNode();
        } catch (MarkedYAMLException e) {
            throw ExtensionRequest.invalid(
                    "line " + (e.getProblemMark().getLine() + 1) + ": malformed YAML: " + e.getProblem());
        } catch (YAMLException e) {
            throw ExtensionRequest.invalid("malformed YAML: " + e.getMessage());
        }
    }

    private static ClassificationRule parseRule(Node node) {
        Map<String, Node> members = members(node, KEYS);
        ClassificationRule rule = new ClassificationRule(
                parseMember(
                                members,
                                "id",
                                "1 to 64 letters, digits and ._-",
                                text -> Optional.of(text).filter(ResourceIds::isId))
                        .orElseThrow(() -> invalidAt(node, "the rule has no id")),
                parseMember(members, "category", LogErrorCategory.CHOICES, LogErrorCategory::of)
                        .orElse(null),
                parseMember(members, "severity", LogErrorSeverity.CHOICES, LogErrorSeverity::ofError)
                        .orElse(null),
                parseMember(
                                members,
                                "weight",
                                "an integer from 1 to " + WEIGHT_MAX,
                                ClassificationRuleParser::parseWeight)
                        .orElse(WEIGHT_DEFAULT),
                parseMember(members, "failure", "true or false", ClassificationRuleParser::parseFlag)
                        .orElse(false),
                parseMember(members, "enabled", "true or false", ClassificationRuleParser::parseFlag)
                        .orElse(true),
                phrases(members.get("any")),
                phrases(members.get("with")),
                phrases(members.get("unless")));
        if (rule.enabled() && rule.any().isEmpty()) {
            throw invalidAt(node, "the rule needs phrases in any");
        }
        if (rule.enabled() && rule.category() == null && rule.severity() == null && !rule.failure()) {
            throw invalidAt(node, "the rule needs a category, a severity or failure: true");
        }
        return rule;
    }

    private static Optional<Integer> parseWeight(String text) {
        return Optional.of(text)
                .filter(value -> value.matches("[1-9][0-9]{0,2}"))
                .map(Integer::valueOf)
                .filter(value -> value <= WEIGHT_MAX);
    }

    private static Optional<Boolean> parseFlag(String text) {
        return Optional.of(text).filter(Set.of("true", "false")::contains).map(Boolean::valueOf);
    }

    private static <T> Optional<T> parseMember(
            Map<String, Node> members, String key, String expected, Function<String, Optional<T>> parser) {
        return Optional.ofNullable(members.get(key))
                .map(node -> parser.apply(node instanceof ScalarNode scalar ? scalar.getValue() : "")
                        .orElseThrow(() -> invalidAt(node, key + " must be " + expected)));
    }

    private static List<ClassificationPhrase> phrases(@Nullable Node node) {
        if (node == null) {
            return List.of();
        }
        List<Node> nodes = node instanceof SequenceNode sequence ? sequence.getValue() : List.of(node);
        return nodes.stream().map(ClassificationRuleParser::phrase).toList();
    }

    private static ClassificationPhrase phrase(Node node) {
        if (!(node instanceof ScalarNode scalar)) {
            throw invalidAt(node, "a phrase must be a text; put it in quotes if it has a colon");
        }
        if (node.getAnchor() != null) {
            throw invalidAt(node, "a phrase cannot have an anchor");
        }
        try {
            return ClassificationPhrase.of(scalar.getValue());
        } catch (IllegalArgumentException e) {
            throw invalidAt(node, String.valueOf(e.getMessage()));
        }
    }

    private static Map<String, Node> members(Node node, List<String> keys) {
        String allowedKeys = String.join(", ", keys);
        if (!(node instanceof MappingNode mapping)) {
            throw invalidAt(node, "expected a mapping with " + allowedKeys);
        }
        Map<String, Node> members = new HashMap<>();
        for (NodeTuple member : mapping.getValue()) {
            String key = member.getKeyNode() instanceof ScalarNode scalar ? scalar.getValue() : "";
            if (!keys.contains(key)) {
                String quotedKey = key.substring(0, Math.min(key.length(), QUOTED_CHARS_MAX));
                throw invalidAt(member.getKeyNode(), "'" + quotedKey + "' is no key here; use " + allowedKeys);
            }
            // Reject anchors, because alias expansion could bypass the size limit.
            if (member.getValueNode().getAnchor() != null) {
                throw invalidAt(member.getValueNode(), key + " cannot have an anchor");
            }
            if (members.put(key, member.getValueNode()) != null) {
                throw invalidAt(member.getKeyNode(), key + " is given twice");
            }
        }
        return members;
    }

    private static SynapException invalidAt(Node node, String problem) {
        return ExtensionRequest.invalid("line " + (node.getStartMark().getLine() + 1) + ": " + problem);
    }
}
