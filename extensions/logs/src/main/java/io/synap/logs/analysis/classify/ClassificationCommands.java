package io.synap.logs.analysis.classify;

import static io.synap.logs.descriptor.ClassificationDescriptors.BUILT_IN;
import static io.synap.logs.descriptor.ClassificationDescriptors.CLASSIFICATION_CATEGORY;
import static io.synap.logs.descriptor.ClassificationDescriptors.CLASSIFICATION_SEVERITY;
import static io.synap.logs.descriptor.ClassificationDescriptors.MESSAGE;
import static io.synap.logs.descriptor.ClassificationDescriptors.RULES;
import static io.synap.logs.descriptor.ClassificationDescriptors.TEXT;
import static io.synap.logs.descriptor.LogCommandFields.ID;
import static io.synap.logs.descriptor.LogCommandFields.LEVEL;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.extension.command.ExtensionHandler;
import io.synap.extension.command.ExtensionReply;
import io.synap.extension.command.ExtensionRequest;
import io.synap.extension.command.ListQuerySchema;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.logs.descriptor.ClassificationDescriptors;
import io.synap.logs.ingest.upload.UploadedFileMetadata;
import io.synap.logs.mining.pattern.PatternMiner;
import io.synap.logs.mining.pattern.PatternSummary;
import io.synap.logs.mining.pattern.PatternWithExample;
import io.synap.logs.mining.pattern.StoredPatternReader;
import io.synap.logs.parse.LogStreamParser;
import io.synap.logs.parse.ParsedLogEntry;
import io.synap.logs.parse.RawLogLine;
import io.synap.logs.store.LogProjectStore;
import io.synap.protocol.command.Field;
import io.synap.protocol.command.Permission;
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

/**
 * Handles the commands for a project's error classification rules and corrections. A correction is a user's override of
 * the category or severity of one log pattern (message template). Thread-safe.
 */
public final class ClassificationCommands {
    private static final int CORRECTIONS_MAX = 500;
    /** The line limit of a test message. Only the start of an entry affects classification. */
    private static final int LINES_MAX = 100;

    private static final int MESSAGE_CHARS_MAX = 64 * 1024;

    private static final ListQuerySchema<ClassificationCorrection> CORRECTION_LIST_SCHEMA = ListQuerySchema.of(
                    "pattern_id", ClassificationCorrection::patternId)
            .text("template", ClassificationCorrection::template)
            .text(
                    "category",
                    correction -> correction.category() == null
                            ? null
                            : correction.category().text())
            .text(
                    "severity",
                    correction -> correction.severity() == null
                            ? null
                            : correction.severity().text())
            .time("corrected_ms", ClassificationCorrection::correctedMs)
            .searching("template")
            .orderedBy("corrected_ms", /* descending= */ true);

    private final LogProjectStore store;

    public ClassificationCommands(LogProjectStore store) {
        this.store = store;
    }

    /** Removes the corrections that were made since a removed file was uploaded, and whose pattern has gone with it. */
    public void removeCorrectionsOf(UploadedFileMetadata file) {
        ClassificationRuleStore ruleStore = new ClassificationRuleStore(store, file.project());
        StoredPatternReader patterns = new StoredPatternReader(store.rooms(file.project()));
        Set<String> orphans = ruleStore.read().corrections().stream()
                .filter(correction -> correction.correctedMs() >= file.createdMillis())
                .map(ClassificationCorrection::patternId)
                .filter(id -> patterns.find(id).isEmpty())
                .collect(Collectors.toSet());
        var _ = store.metadata().exclusively(() -> ruleStore.remove(orphans));
    }

    public void register(ExtensionHandler.Registry handlers) {
        handlers.add(
                ClassificationDescriptors.GET_RULES,
                request -> parseRulesIntoReply(readBuiltInOrProjectRules(request)));
        handlers.add(
                ClassificationDescriptors.SET_RULES,
                request -> setRules(
                        request,
                        rulesFromRequest(request)
                                .orElseThrow(() -> ExtensionRequest.invalid("rules or text is missing"))));
        handlers.add(
                ClassificationDescriptors.GET_RULES_FILE,
                request -> new ExtensionReply.Bytes(
                        200,
                        Map.of("Content-Type", "application/yaml"),
                        StandardCharsets.UTF_8.encode(readBuiltInOrProjectRules(request))));
        handlers.add(ClassificationDescriptors.SET_RULES_FILE, request -> setRules(request, readRulesFile(request)));
        handlers.add(ClassificationDescriptors.CLASSIFY, this::classify);
        handlers.add(ClassificationDescriptors.CORRECT_PATTERN, this::correctPattern);
        handlers.add(ClassificationDescriptors.UNDO_CORRECTION, this::undoCorrection);
        handlers.add(
                ClassificationDescriptors.LIST_CORRECTIONS,
                request -> CORRECTION_LIST_SCHEMA.query(
                        request, ruleStore(request).read().corrections().stream(), correction -> correction));
    }

    private ClassificationRuleStore ruleStore(ExtensionRequest request) {
        return new ClassificationRuleStore(store, request.project());
    }

    private String readBuiltInOrProjectRules(ExtensionRequest request) {
        String projectRules = ruleStore(request).read().rules();
        return request.flag(BUILT_IN)
                ? ClassificationRuleSet.BUILT_IN_TEXT
                : projectRules.isEmpty() ? "rules: []\n" : projectRules;
    }

    private static ExtensionReply parseRulesIntoReply(String text) {
        return ExtensionReply.of(SnakeCaseJson.object()
                .<ObjectNode>set("rules", SnakeCaseJson.tree(ClassificationRuleParser.read(text)))
                .put("text", text));
    }

    /**
     * Returns the request's rules as text. An array is written one rule per line, so that error line numbers identify
     * the rule.
     */
    private static Optional<String> rulesFromRequest(ExtensionRequest request) {
        if (!request.has(RULES)) {
            return request.has(TEXT) ? Optional.of(request.text(TEXT)) : Optional.empty();
        }
        JsonNode rules = request.json(RULES);
        if (request.has(TEXT) || !rules.isArray()) {
            throw ExtensionRequest.invalid("send either rules, as an array, or text");
        }
        return Optional.of(
                rules.valueStream().map(JsonNode::toString).collect(Collectors.joining(",\n", "{\"rules\":[", "]}\n")));
    }

    private static String readRulesFile(ExtensionRequest request) throws IOException {
        byte[] bytes = request.body().readNBytes(ClassificationRuleParser.BYTES_MAX + 1);
        if (bytes.length > ClassificationRuleParser.BYTES_MAX) {
            throw ClassificationRuleParser.tooLarge();
        }
        if (bytes.length == 0) {
            throw ExtensionRequest.invalid("the body is empty; send 'rules: []' to remove all rules");
        }
        try {
            return StandardCharsets.UTF_8
                    .newDecoder()
                    .decode(ByteBuffer.wrap(bytes))
                    .toString();
        } catch (CharacterCodingException e) {
            throw ExtensionRequest.invalid("the rules must be text in UTF-8, and not compressed");
        }
    }

    private ExtensionReply setRules(ExtensionRequest request, String text) {
        ExtensionReply reply = parseRulesIntoReply(text);
        // Hold the metadata lock, so that the project cannot be removed while the stream that stores its rules is
        // created.
        return store.metadata().exclusively(() -> {
            ruleStore(request).putRules(text);
            return reply;
        });
    }

    private ExtensionReply classify(ExtensionRequest request) {
        String message = request.text(MESSAGE);
        List<RawLogLine> lines =
                message.lines().limit(LINES_MAX).map(RawLogLine::of).toList();
        if (message.isBlank() || message.length() > MESSAGE_CHARS_MAX) {
            throw ExtensionRequest.invalid("message must have 1 to " + MESSAGE_CHARS_MAX + " characters");
        }
        ParsedLogEntry entry = new LogStreamParser("")
                .parse(lines, ZoneOffset.UTC, store.nowMillis()).stream()
                        .findFirst()
                        .orElseGet(() -> ParsedLogEntry.unparsed(message));
        String level = request.choice(LEVEL, entry.level().text(), PatternSummary.LEVELS);
        ClassificationRuleStore.Content stored = ruleStore(request).read();
        PatternClassifier classifier = PatternClassifier.of(new ClassificationRuleStore.Content(
                rulesFromRequest(request).orElse(stored.rules()), stored.corrections()));
        // A throwaway miner without a memory limit turns the message into a template.
        String template = new PatternMiner(Long.MAX_VALUE, _ -> {}).add(entry).template();
        ObjectNode json = SnakeCaseJson.object(classifier.classify(template, level, entry.body()));
        return ExtensionReply.of(json.put("template", template).put("level", level));
    }

    private ExtensionReply correctPattern(ExtensionRequest request) {
        LogErrorCategory category =
                parseChoiceOrNull(request, CLASSIFICATION_CATEGORY, LogErrorCategory.CHOICES, LogErrorCategory::of);
        LogErrorSeverity severity = parseChoiceOrNull(
                request, CLASSIFICATION_SEVERITY, LogErrorSeverity.CHOICES, LogErrorSeverity::ofError);
        if (category == null && severity == null) {
            throw ExtensionRequest.invalid("category or severity is missing");
        }
        if (category == LogErrorCategory.NONE && severity != null) {
            throw ExtensionRequest.invalid("the category none has no severity");
        }
        PatternWithExample pattern = loadRequestedPattern(request);
        String id = pattern.summary().id();
        ClassificationCorrection correction =
                new ClassificationCorrection(id, pattern.summary().template(), category, severity, store.nowMillis());
        ClassificationRuleStore.Content updatedContent = store.metadata().exclusively(() -> {
            ClassificationRuleStore ruleStore = ruleStore(request);
            List<ClassificationCorrection> corrections = ruleStore.read().corrections();
            Set<String> replacedIds = correctedIds(corrections, pattern);
            if (corrections.size() >= CORRECTIONS_MAX && replacedIds.isEmpty()) {
                throw new SynapException(
                        ErrorCode.LIMIT_REACHED,
                        "a project has at most " + CORRECTIONS_MAX + " corrections; replace some by a rule");
            }
            ruleStore.put(correction);
            // Remove corrections under the pattern's former ids, which would still influence similar patterns.
            replacedIds.remove(id);
            var _ = ruleStore.remove(replacedIds);
            return ruleStore.read();
        });
        // The full result needs read permission: its evidence quotes the logs, and the rest reveals which rules match
        // them.
        PatternClassification classification = request.caller().hasPermission(Permission.READ, request.project())
                ? PatternClassifier.of(updatedContent).classify(pattern)
                : new PatternClassification(
                        category == null ? LogErrorCategory.NONE : category,
                        severity == null ? LogErrorSeverity.NONE : severity,
                        category == null ? 0 : 1,
                        List.of());
        return ExtensionReply.of(classification);
    }

    private static Set<String> correctedIds(List<ClassificationCorrection> corrections, PatternWithExample pattern) {
        return new ClassificationCorrectionIndex(corrections)
                .findFor(pattern.ids(), pattern.summary().template()).stream()
                        .map(ClassificationCorrection::patternId)
                        .collect(Collectors.toCollection(HashSet::new));
    }

    private static <T> @Nullable T parseChoiceOrNull(
            ExtensionRequest request, Field field, String choices, Function<String, Optional<T>> parser) {
        return request.has(field)
                ? parser.apply(request.text(field))
                        .orElseThrow(() -> ExtensionRequest.invalid(field + " must be " + choices))
                : null;
    }

    private PatternWithExample loadRequestedPattern(ExtensionRequest request) {
        return new StoredPatternReader(store.rooms(request.project()))
                .getWithExample(StoredPatternReader.checkId(request.text(ID)));
    }

    private ExtensionReply undoCorrection(ExtensionRequest request) {
        List<ClassificationCorrection> corrections = ruleStore(request).read().corrections();
        Set<String> ids = new HashSet<>(Set.of(StoredPatternReader.checkId(request.text(ID))));
        try {
            ids.addAll(correctedIds(corrections, loadRequestedPattern(request)));
        } catch (SynapException e) {
            // The correction of an evicted pattern stays until it is removed here.
            if (e.code() != ErrorCode.PATTERN_NOT_FOUND
                    || corrections.stream().noneMatch(correction -> ids.contains(correction.patternId()))) {
                throw e;
            }
        }
        return ExtensionReply.of(Map.of(
                "deleted", store.metadata().exclusively(() -> ruleStore(request).remove(ids) > 0)));
    }
}
