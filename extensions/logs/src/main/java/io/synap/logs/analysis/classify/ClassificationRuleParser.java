package io.synap.logs.analysis.classify;

import io.synap.extension.command.ExtensionRequest;
import io.synap.logs.store.LogProjectStore;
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

/** Reads rules from YAML or JSON. It reads nodes, which have their lines, and creates no objects by tags. Stateless. */
final class ClassificationRuleParser {
    static final int BYTES_MAX = 64 * 1024;

    private static final int RULES_MAX = 200;
    private static final int PHRASES_MAX = 2_000;
    private static final int DEPTH_MAX = 8;
    private static final int WEIGHT_MAX = 100;
    /** More than the built-in rules give to a category together. */
    private static final int WEIGHT_DEFAULT = 25;

    private static final int QUOTED_CHARS_MAX = 64;

    private static final List<String> KEYS =
            List.of("id", "category", "severity", "weight", "failure", "enabled", "any", "with", "unless");

    private ClassificationRuleParser() {}

    /** @throws SynapException INVALID_ARGUMENT, with the line */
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
            throw wrong(list == null ? root : list, "rules must be a list");
        }
        Map<String, ClassificationRule> rules = new LinkedHashMap<>();
        int phrases = 0;
        for (Node each : sequence.getValue()) {
            ClassificationRule rule = rule(each);
            if (rules.put(rule.id(), rule) != null) {
                throw wrong(each, "an earlier rule has the id " + rule.id());
            }
            phrases += rule.any().size() + rule.with().size() + rule.unless().size();
            if (rules.size() > RULES_MAX || phrases > PHRASES_MAX) {
                throw wrong(each, "a project has at most " + RULES_MAX + " rules with " + PHRASES_MAX + " phrases");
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
        } catch (MarkedYAMLException malformed) {
            throw ExtensionRequest.invalid("line " + (malformed.getProblemMark().getLine() + 1) + ": malformed YAML: "
                    + malformed.getProblem());
        } catch (YAMLException malformed) {
            throw ExtensionRequest.invalid("malformed YAML: " + malformed.getMessage());
        }
    }

    private static ClassificationRule rule(Node node) {
        Map<String, Node> members = members(node, KEYS);
        ClassificationRule rule = new ClassificationRule(
                value(
                                members,
                                "id",
                                "1 to 64 letters, digits and ._-",
                                text -> Optional.of(text).filter(LogProjectStore::isId))
                        .orElseThrow(() -> wrong(node, "the rule has no id")),
                value(members, "category", LogErrorCategory.CHOICES, LogErrorCategory::of)
                        .orElse(null),
                value(members, "severity", LogErrorSeverity.CHOICES, LogErrorSeverity::ofError)
                        .orElse(null),
                value(members, "weight", "an integer from 1 to " + WEIGHT_MAX, ClassificationRuleParser::weight)
                        .orElse(WEIGHT_DEFAULT),
                value(members, "failure", "true or false", ClassificationRuleParser::flag)
                        .orElse(false),
                value(members, "enabled", "true or false", ClassificationRuleParser::flag)
                        .orElse(true),
                phrases(members.get("any")),
                phrases(members.get("with")),
                phrases(members.get("unless")));
        if (rule.enabled() && rule.any().isEmpty()) {
            throw wrong(node, "the rule needs phrases in any");
        }
        if (rule.enabled() && rule.category() == null && rule.severity() == null && !rule.failure()) {
            throw wrong(node, "the rule needs a category, a severity or failure: true");
        }
        return rule;
    }

    private static Optional<Integer> weight(String text) {
        return Optional.of(text)
                .filter(each -> each.matches("[1-9][0-9]{0,2}"))
                .map(Integer::valueOf)
                .filter(each -> each <= WEIGHT_MAX);
    }

    private static Optional<Boolean> flag(String text) {
        return Optional.of(text).filter(Set.of("true", "false")::contains).map(Boolean::valueOf);
    }

    private static <T> Optional<T> value(
            Map<String, Node> members, String key, String wanted, Function<String, Optional<T>> parser) {
        return Optional.ofNullable(members.get(key))
                .map(node -> parser.apply(node instanceof ScalarNode scalar ? scalar.getValue() : "")
                        .orElseThrow(() -> wrong(node, key + " must be " + wanted)));
    }

    private static List<ClassificationPhrase> phrases(@Nullable Node node) {
        if (node == null) {
            return List.of();
        }
        List<Node> all = node instanceof SequenceNode sequence ? sequence.getValue() : List.of(node);
        return all.stream().map(ClassificationRuleParser::phrase).toList();
    }

    private static ClassificationPhrase phrase(Node node) {
        if (!(node instanceof ScalarNode scalar)) {
            throw wrong(node, "a phrase must be a text; put it in quotes if it has a colon");
        }
        if (node.getAnchor() != null) {
            throw wrong(node, "a phrase cannot have an anchor");
        }
        try {
            return ClassificationPhrase.of(scalar.getValue());
        } catch (IllegalArgumentException refused) {
            throw wrong(node, String.valueOf(refused.getMessage()));
        }
    }

    private static Map<String, Node> members(Node node, List<String> keys) {
        String possible = String.join(", ", keys);
        if (!(node instanceof MappingNode mapping)) {
            throw wrong(node, "expected a mapping with " + possible);
        }
        Map<String, Node> members = new HashMap<>();
        for (NodeTuple each : mapping.getValue()) {
            String key = each.getKeyNode() instanceof ScalarNode scalar ? scalar.getValue() : "";
            if (!keys.contains(key)) {
                String shown = key.substring(0, Math.min(key.length(), QUOTED_CHARS_MAX));
                throw wrong(each.getKeyNode(), "'" + shown + "' is no key here; use " + possible);
            }
            // An alias would let a small text stand for large rules.
            if (each.getValueNode().getAnchor() != null) {
                throw wrong(each.getValueNode(), key + " cannot have an anchor");
            }
            if (members.put(key, each.getValueNode()) != null) {
                throw wrong(each.getKeyNode(), key + " is given twice");
            }
        }
        return members;
    }

    private static SynapException wrong(Node node, String problem) {
        return ExtensionRequest.invalid("line " + (node.getStartMark().getLine() + 1) + ": " + problem);
    }
}
