package io.synap.logs.analysis.classify;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.extension.command.ExtensionHandler;
import io.synap.extension.command.ExtensionReply;
import io.synap.extension.command.ExtensionRequest;
import io.synap.extension.command.ListQuerySchema;
import io.synap.extension.command.LogCommand;
import io.synap.extension.command.ProjectPermission;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.logs.mining.pattern.PatternMiner;
import io.synap.logs.mining.pattern.PatternSummary;
import io.synap.logs.mining.pattern.SampledPattern;
import io.synap.logs.mining.pattern.StoredPatternReader;
import io.synap.logs.parse.LogStreamParser;
import io.synap.logs.parse.ParsedLogEntry;
import io.synap.logs.parse.RawLogLine;
import io.synap.logs.store.LogProjectStore;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.time.ZoneOffset;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** The commands on the rules and the corrections of a project. Thread-safe. */
public final class ClassificationCommands {
    private static final int CORRECTIONS_MAX = 500;
    /** Of a message that is tested; only the start of an entry decides. */
    private static final int LINES_MAX = 100;

    private static final int MESSAGE_CHARS_MAX = 64 * 1024;

    private static final String CLASSES = LogCommand.PROJECT + "/classes";
    private static final String CORRECTION = LogCommand.PROJECT + "/patterns/{id}/correction";
    private static final String RULES = "rules:array text:string";
    private static final String CLASS = "category:string severity:string confidence:any evidence:array";

    private static final ListQuerySchema<ClassificationCorrection> CORRECTIONS = ListQuerySchema.of(
                    "pattern_id", ClassificationCorrection::patternId)
            .text("template", ClassificationCorrection::template)
            .text(
                    "category",
                    each -> each.category() == null ? null : each.category().text())
            .text(
                    "severity",
                    each -> each.severity() == null ? null : each.severity().text())
            .time("corrected_ms", ClassificationCorrection::correctedMs)
            .searching("template")
            .orderedBy("corrected_ms", true);

    private static final LogCommand GET_RULES = LogCommand.of(
                    "logs.get_rules",
                    ProjectPermission.READ,
                    "Shows the rules that classify the patterns of a project.")
            .at("GET", CLASSES + "/rules")
            .takes("project:string built_in?:boolean")
            .answers(RULES);
    private static final LogCommand SET_RULES = LogCommand.of(
                    "logs.set_rules", ProjectPermission.CONFIGURE, "Replaces the rules of a project.")
            .at("PUT", CLASSES + "/rules")
            .takes("project:string rules?:array text?:string")
            .answers(RULES);
    private static final LogCommand GET_FILE = LogCommand.of(
                    "logs.get_rules_file", ProjectPermission.READ, "Shows the rules of a project as YAML.")
            .at("GET", CLASSES + "/rules.yaml")
            .takes("project:string built_in?:boolean")
            .reading(LogCommand.Body.BYTES)
            .answersAs("application/yaml");
    private static final LogCommand SET_FILE = LogCommand.of(
                    "logs.set_rules_file",
                    ProjectPermission.CONFIGURE,
                    "Replaces the rules of a project by a file with YAML or JSON.")
            .at("PUT", CLASSES + "/rules.yaml")
            .takes("project:string")
            .answers(RULES)
            .reading(LogCommand.Body.BYTES);
    private static final LogCommand TRY = LogCommand.of(
                    "logs.classify", ProjectPermission.READ, "Classifies a message, and stores nothing.")
            .at("POST", CLASSES + "/test")
            .takes("project:string message:string level?:string rules?:array text?:string")
            .answers("template:string level:string " + CLASS);
    private static final LogCommand CORRECT = LogCommand.of(
                    "logs.correct_pattern",
                    ProjectPermission.CONFIGURE,
                    "Sets the category or the severity of a pattern. Similar patterns learn from it.")
            .at("PUT", CORRECTION)
            .takes("project:string id:string category?:string severity?:string")
            .answers(CLASS);
    private static final LogCommand UNDO = LogCommand.of(
                    "logs.undo_correction", ProjectPermission.CONFIGURE, "Removes the correction of a pattern.")
            .at("DELETE", CORRECTION)
            .takes("project:string id:string")
            .answers("deleted:boolean");
    private static final LogCommand LIST = CORRECTIONS.declare(LogCommand.of(
                    "logs.list_corrections",
                    ProjectPermission.READ,
                    "Lists the corrections of a project, the latest first.")
            .at("GET", CLASSES + "/corrections")
            .takes("project:string"));

    public static final List<LogCommand> COMMANDS =
            List.of(GET_RULES, SET_RULES, GET_FILE, SET_FILE, TRY, CORRECT, UNDO, LIST);

    private final LogProjectStore store;

    public ClassificationCommands(LogProjectStore store) {
        this.store = store;
    }

    public Map<LogCommand, ExtensionHandler> handlers() {
        return Map.of(
                GET_RULES, request -> shown(storedRules(request)),
                SET_RULES,
                        request -> setRules(
                                request,
                                sentRules(request)
                                        .orElseThrow(() -> ExtensionRequest.invalid("rules or text is missing"))),
                GET_FILE,
                        request -> new ExtensionReply.Bytes(
                                200,
                                Map.of("Content-Type", "application/yaml"),
                                StandardCharsets.UTF_8.encode(storedRules(request))),
                SET_FILE, request -> setRules(request, file(request)),
                TRY, this::classify,
                CORRECT, this::correct,
                UNDO, this::undo,
                LIST,
                        request ->
                                CORRECTIONS.answer(request, room(request).read().corrections().stream(), each -> each));
    }

    private ClassificationRuleStore room(ExtensionRequest request) {
        return new ClassificationRuleStore(store, request.project());
    }

    private String storedRules(ExtensionRequest request) {
        String own = room(request).read().rules();
        return request.flag("built_in") ? ClassificationRuleSet.BUILT_IN_TEXT : own.isEmpty() ? "rules: []\n" : own;
    }

    private static ExtensionReply shown(String text) {
        return ExtensionReply.of(SnakeCaseJson.MAPPER
                .createObjectNode()
                .<ObjectNode>set("rules", SnakeCaseJson.MAPPER.valueToTree(RuleFileParser.read(text)))
                .put("text", text));
    }

    /** Of an array, rule 1 is in line 1, and so on. */
    private static Optional<String> sentRules(ExtensionRequest request) {
        if (!request.has("rules")) {
            return request.has("text") ? Optional.of(request.text("text")) : Optional.empty();
        }
        JsonNode rules = request.arguments().path("rules");
        if (request.has("text") || !rules.isArray()) {
            throw ExtensionRequest.invalid("send either rules, as an array, or text");
        }
        return Optional.of(
                rules.valueStream().map(JsonNode::toString).collect(Collectors.joining(",\n", "{\"rules\":[", "]}\n")));
    }

    private static String file(ExtensionRequest request) throws IOException {
        byte[] bytes = request.body().readNBytes(RuleFileParser.BYTES_MAX + 1);
        if (bytes.length > RuleFileParser.BYTES_MAX) {
            throw RuleFileParser.tooLarge();
        }
        if (bytes.length == 0) {
            throw ExtensionRequest.invalid("the body is empty; send 'rules: []' to remove all rules");
        }
        try {
            return StandardCharsets.UTF_8
                    .newDecoder()
                    .decode(ByteBuffer.wrap(bytes))
                    .toString();
        } catch (CharacterCodingException other) {
            throw ExtensionRequest.invalid("the rules must be text in UTF-8, and not compressed");
        }
    }

    private ExtensionReply setRules(ExtensionRequest request, String text) {
        ExtensionReply checked = shown(text);
        // The project must not be removed between its check and the creation of the room.
        return store.catalogue().exclusively(() -> {
            room(request).putRules(text);
            return checked;
        });
    }

    private ExtensionReply classify(ExtensionRequest request) {
        String message = request.text("message");
        List<RawLogLine> lines =
                message.lines().limit(LINES_MAX).map(RawLogLine::of).toList();
        if (message.isBlank() || message.length() > MESSAGE_CHARS_MAX) {
            throw ExtensionRequest.invalid("message must have 1 to " + MESSAGE_CHARS_MAX + " characters");
        }
        ParsedLogEntry entry = new LogStreamParser("")
                .parse(lines, ZoneOffset.UTC, store.clock().millis()).stream()
                        .findFirst()
                        .orElseGet(() -> ParsedLogEntry.unparsed(message));
        String level = request.text("level", entry.level().text());
        if (!PatternSummary.LEVELS.contains(level)) {
            throw ExtensionRequest.invalid("level must be one of " + String.join(", ", PatternSummary.LEVELS));
        }
        ClassificationRuleStore.Content stored = room(request).read();
        PatternClassifier classifier = PatternClassifier.of(
                new ClassificationRuleStore.Content(sentRules(request).orElse(stored.rules()), stored.corrections()));
        String template = new PatternMiner(Long.MAX_VALUE, _ -> {})
                .add(entry.message(), 0)
                .template();
        ObjectNode json = SnakeCaseJson.MAPPER.valueToTree(classifier.classify(template, level, entry.body()));
        return ExtensionReply.of(json.put("template", template).put("level", level));
    }

    private ExtensionReply correct(ExtensionRequest request) {
        ErrorCategory category = choice(request, "category", ErrorCategory.CHOICES, ErrorCategory::of);
        ErrorSeverity severity = choice(request, "severity", ErrorSeverity.CHOICES, ErrorSeverity::ofError);
        if (category == null && severity == null) {
            throw ExtensionRequest.invalid("category or severity is missing");
        }
        if (category == ErrorCategory.NONE && severity != null) {
            throw ExtensionRequest.invalid("the category none has no severity");
        }
        SampledPattern pattern = pattern(request);
        String id = pattern.summary().id();
        ClassificationCorrection correction = new ClassificationCorrection(
                id,
                pattern.summary().template(),
                category,
                severity,
                store.clock().millis());
        ClassificationRuleStore.Content changed = store.catalogue().exclusively(() -> {
            ClassificationRuleStore room = room(request);
            List<ClassificationCorrection> all = room.read().corrections();
            Set<String> replaced = correctedIds(all, pattern);
            if (all.size() >= CORRECTIONS_MAX && replaced.isEmpty()) {
                throw new SynapException(
                        ErrorCode.LIMIT_REACHED,
                        "a project has at most " + CORRECTIONS_MAX + " corrections; replace some by a rule");
            }
            room.put(correction);
            // Similar patterns would go on learning from those under its former ids.
            replaced.remove(id);
            var _ = room.remove(replaced);
            return room.read();
        });
        return ExtensionReply.of(PatternClassifier.of(changed).classify(pattern));
    }

    private static Set<String> correctedIds(List<ClassificationCorrection> all, SampledPattern pattern) {
        return new ClassificationCorrectionIndex(all)
                .of(pattern.ids(), pattern.summary().template()).stream()
                        .map(ClassificationCorrection::patternId)
                        .collect(Collectors.toCollection(HashSet::new));
    }

    private static <T> @Nullable T choice(
            ExtensionRequest request, String name, String choices, Function<String, Optional<T>> parser) {
        return request.has(name)
                ? parser.apply(request.text(name))
                        .orElseThrow(() -> ExtensionRequest.invalid(name + " must be " + choices))
                : null;
    }

    private SampledPattern pattern(ExtensionRequest request) {
        return new StoredPatternReader(store.rooms(request.project()))
                .sampled(StoredPatternReader.checkId(request.text("id")));
    }

    private ExtensionReply undo(ExtensionRequest request) {
        List<ClassificationCorrection> all = room(request).read().corrections();
        Set<String> ids = new HashSet<>(Set.of(StoredPatternReader.checkId(request.text("id"))));
        try {
            ids.addAll(correctedIds(all, pattern(request)));
        } catch (SynapException failed) {
            // The correction of an evicted pattern stays until it is removed here.
            if (failed.code() != ErrorCode.PATTERN_NOT_FOUND
                    || all.stream().noneMatch(each -> ids.contains(each.patternId()))) {
                throw failed;
            }
        }
        return ExtensionReply.of(Map.of(
                "deleted", store.catalogue().exclusively(() -> room(request).remove(ids) > 0)));
    }
}
