package io.synap.logs.query.logql;

import com.google.re2j.Matcher;
import com.google.re2j.Pattern;
import io.synap.extension.text.BoundedRegexCompiler;
import io.synap.logs.query.logql.LogQlLexer.Token;
import io.synap.logs.query.logql.LogQlStage.Kind;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;

/** Parses a selector and its stages. */
final class LogQlPipelineParser {
    private static final Pattern ANSI_ESCAPE =
            Pattern.compile("[\\x1b\\x9b](\\[[0-?]*[ -/]*[@-~]|\\][^\\x07]{0,256}\\x07|[(#][0-9A-B])");

    private final LogQlTokenStream tokens;
    private final LogStreamSelector selector;
    private final List<LogQlStage> stages = new ArrayList<>();

    /** Reads the selector. */
    LogQlPipelineParser(LogQlTokenStream tokens) {
        this.tokens = tokens;
        Token start = tokens.peek();
        selector = parseSelector(tokens);
        if (!selector.hasNonEmptyMatcher()) {
            throw tokens.error(
                    start,
                    "queries require at least one regexp or equality matcher that does not have an empty-compatible"
                            + " value. For instance, app=~\".*\" does not meet this requirement, but app=~\".+\" will");
        }
    }

    static LogQlPipeline parseLogQuery(LogQlTokenStream tokens) {
        if (tokens.is("(")) {
            return tokens.inParentheses(() -> parseLogQuery(tokens));
        }
        LogQlPipelineParser parser = new LogQlPipelineParser(tokens);
        parser.parseStages();
        if (tokens.accept("|")) {
            throw tokens.error(tokens.peek(), "unwrap is allowed only in a function such as sum_over_time");
        }
        return parser.pipeline();
    }

    static LogStreamSelector parseSelector(LogQlTokenStream tokens) {
        tokens.expect("{");
        List<LabelMatcher> matchers =
                tokens.is("}") ? List.of() : tokens.list(() -> LabelMatcher.parse(tokens.identifier(), tokens));
        if (!tokens.accept("}")) {
            throw tokens.unexpected("} or ,");
        }
        return new LogStreamSelector(matchers);
    }

    static IpAddressMatcher parseIpMatcher(LogQlTokenStream tokens) {
        tokens.expect("ip");
        return tokens.inParentheses(() -> parseStringArgument(tokens, IpAddressMatcher::new));
    }

    LogQlPipeline pipeline() {
        return new LogQlPipeline(selector, stages);
    }

    /** Reads stages up to their end, or up to {@code | unwrap}. */
    void parseStages() {
        while (true) {
            if (tokens.is("|=", "!=", "|~", "!~", "|>", "!>")) {
                parseLineFilter(tokens.take().text());
            } else if (tokens.is("|") && !tokens.word(1).equals("unwrap")) {
                tokens.take();
                tokens.countPart();
                stages.add(parseStage());
            } else {
                return;
            }
        }
    }

    /** Reads a string literal and converts it. Conversion errors are reported at the literal's position. */
    private static <T> T parseStringArgument(LogQlTokenStream tokens, Function<String, T> converter) {
        String text = tokens.string();
        return tokens.checked(() -> converter.apply(text));
    }

    /**
     * Parses a line filter and its "or" alternatives. The operator's first character keeps (|) or drops (!) matching
     * lines; its second selects a substring, regex or pattern match.
     */
    private void parseLineFilter(String operator) {
        List<Predicate<String>> tests = new ArrayList<>();
        List<String> literals = List.of();
        do {
            tokens.countPart();
            if (operator.endsWith("=") && tokens.is("ip")) {
                tests.add(parseIpMatcher(tokens));
                continue;
            }
            String text = tokens.string();
            tests.add(tokens.checked(() -> compileLinePredicate(operator.charAt(1), text)));
            literals = operator.equals("|=")
                    ? List.of(text)
                    : operator.equals("|~") ? BoundedRegexCompiler.literalAlternatives(text) : List.of();
        } while (tokens.accept("or"));
        // A single literal that every matching line must contain lets the search index prefilter the lines.
        List<String> requiredSubstrings = tests.size() == 1 && literals.size() == 1 ? literals : List.of();
        // Grafana's query builder starts with a filter for the empty text, which keeps every line.
        if (!requiredSubstrings.contains("")) {
            Predicate<String> any = tests.stream().reduce(Predicate::or).orElseThrow();
            boolean keeps = operator.startsWith("|");
            stages.add(new LogQlStage(Kind.FILTERS_TEXT, requiredSubstrings, entry -> any.test(entry.text()) == keeps));
        }
    }

    private Predicate<String> compileLinePredicate(char kind, String text) {
        return switch (kind) {
            case '~' -> tokens.regexes().partialMatchPredicate(text);
            case '>' -> LogQlLinePattern.parse(text, /* isFilter= */ true)::matches;
            default -> line -> line.contains(text);
        };
    }

    private LogQlStage parseStage() {
        if (!tokens.is(
                "json",
                "logfmt",
                "pattern",
                "regexp",
                "unpack",
                "decolorize",
                "drop",
                "keep",
                "line_format",
                "label_format")) {
            if (!tokens.is("(") && !tokens.is(LogQlLexer.Kind.IDENTIFIER)) {
                throw tokens.unexpected("a stage such as json, or a label filter");
            }
            return LabelFilterParser.parse(tokens);
        }
        String name = tokens.word(0);
        tokens.take();
        return switch (name) {
            case "json" -> LogQlStage.of(Kind.PARSES, List.of(), parseJsonStage());
            case "logfmt" -> LogQlStage.of(Kind.PARSES, List.of(), parseLogfmtStage()::extract);
            case "pattern" ->
                LogQlStage.of(
                        Kind.PARSES,
                        List.of(),
                        parseStringArgument(tokens, text -> LogQlLinePattern.parse(text, /* isFilter= */ false))
                                ::extract);
            case "regexp" ->
                LogQlStage.of(Kind.PARSES, List.of(), parseStringArgument(tokens, this::compileRegexpStage));
            case "unpack" -> LogQlStage.of(Kind.CHANGES_TEXT, List.of(), JsonParserStages::unpack);
            case "decolorize" ->
                LogQlStage.of(
                        Kind.CHANGES_TEXT,
                        List.of(),
                        entry -> entry.text(ANSI_ESCAPE.matcher(entry.text()).replaceAll("")));
            case "line_format" -> parseLineFormat();
            case "label_format" -> parseLabelFormat();
            default -> parseDropOrKeep(name.equals("keep"));
        };
    }

    private Consumer<LogQlPipelineLine> parseJsonStage() {
        Map<String, List<Object>> paths = parseExtractions(JsonParserStages::parsePath);
        return paths.isEmpty()
                ? JsonParserStages::flatten
                : entry -> paths.forEach((name, path) -> JsonParserStages.select(entry, name, path));
    }

    private LogfmtStage parseLogfmtStage() {
        Set<String> flags = new HashSet<>();
        while (tokens.is("--strict", "--keep-empty")) {
            flags.add(tokens.take().text());
        }
        return new LogfmtStage(
                flags.contains("--strict"), flags.contains("--keep-empty"), parseExtractions(LogfmtStage::key));
    }

    /** Reads {@code label="expression", label}, if a label follows. */
    private <T> Map<String, T> parseExtractions(Function<String, T> converter) {
        Map<String, T> extractions = new LinkedHashMap<>();
        if (tokens.is(LogQlLexer.Kind.IDENTIFIER)) {
            do {
                tokens.countPart();
                String name = tokens.identifier();
                extractions.put(
                        name,
                        tokens.accept("=")
                                ? parseStringArgument(tokens, converter)
                                : tokens.checked(() -> converter.apply(name)));
            } while (tokens.accept(","));
        }
        return extractions;
    }

    private Consumer<LogQlPipelineLine> compileRegexpStage(String regex) {
        BoundedRegexCompiler regexes = tokens.regexes();
        Pattern pattern = regexes.compile(regex);
        Map<String, Integer> groups = pattern.namedGroups();
        if (groups.isEmpty()) {
            throw new IllegalArgumentException("at least one named capture must be supplied, such as (?P<name>\\w+)");
        }
        return entry -> {
            Matcher matcher = regexes.matcher(pattern, entry.text());
            if (matcher.find()) {
                groups.forEach((name, group) -> entry.extract(
                        LabelSets.toLabelName(name), Objects.requireNonNullElse(matcher.group(group), "")));
            }
        };
    }

    private LogQlStage parseLineFormat() {
        GoTemplate template = parseTemplate();
        return LogQlStage.of(
                Kind.CHANGES_TEXT, List.of(), entry -> template.render(entry).ifPresent(entry::text));
    }

    private LogQlStage parseLabelFormat() {
        Map<String, GoTemplate> templates = new LinkedHashMap<>();
        Map<String, String> renames = new LinkedHashMap<>();
        do {
            tokens.countPart();
            Token target = tokens.peek();
            String name = tokens.identifier();
            if (name.equals(LabelSets.ERROR) || templates.containsKey(name) || renames.containsKey(name)) {
                throw tokens.error(
                        target,
                        name.equals(LabelSets.ERROR)
                                ? "__error__ cannot be formatted"
                                : "multiple label name '" + name + "' not allowed in a single format operation");
            }
            tokens.expect("=");
            if (tokens.is(LogQlLexer.Kind.IDENTIFIER)) {
                renames.put(name, tokens.identifier());
            } else {
                templates.put(name, parseTemplate());
            }
        } while (tokens.accept(","));
        return LogQlStage.of(Kind.FORMATS_LABELS, List.of(), entry -> entry.format(templates, renames));
    }

    private GoTemplate parseTemplate() {
        return parseStringArgument(tokens, text -> GoTemplateParser.parse(text, tokens.regexes()));
    }

    private LogQlStage parseDropOrKeep(boolean keeps) {
        List<LabelMatcher> matchers = tokens.list(() -> {
            tokens.countPart();
            String name = tokens.identifier();
            return tokens.is("=", "!=", "=~", "!~")
                    ? LabelMatcher.parse(name, tokens)
                    : new LabelMatcher(name, "", "", _ -> true);
        });
        return LogQlStage.of(Kind.ONLY_LABELS, List.of(), entry -> {
            Set<String> matchedNames = new HashSet<>();
            for (LabelMatcher matcher : matchers) {
                if (matcher.accepts().test(entry.get(matcher.name()))) {
                    matchedNames.add(matcher.name());
                }
            }
            if (keeps) {
                matchedNames.addAll(List.of(LabelSets.ERROR, LabelSets.ERROR_DETAILS));
                entry.line().labels().keySet().stream()
                        .filter(name -> !matchedNames.contains(name))
                        .forEach(entry::remove);
            } else {
                matchedNames.forEach(entry::remove);
            }
        });
    }
}
