package io.synap.logs.query.logql;

import com.google.re2j.Pattern;
import io.synap.logs.query.logql.LogQlLexer.Kind;
import io.synap.logs.query.logql.LogQlLexer.Token;
import io.synap.logs.query.logql.LogQlMetricExpression.Scalar;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;

/** Parses a metric query. */
final class LogQlMetricParser {
    private final LogQlTokenStream tokens;
    private final List<LogQlPipeline> pipelines = new ArrayList<>();

    LogQlMetricParser(LogQlTokenStream tokens) {
        this.tokens = tokens;
    }

    List<LogQlPipeline> pipelines() {
        return pipelines;
    }

    LogQlMetricExpression parseExpression() {
        return parseExpression(0);
    }

    private LogQlMetricExpression parseExpression(int precedenceMin) {
        LogQlMetricExpression left = parseOperand();
        while (true) {
            LogQlOperator operator = LogQlOperator.of(tokens.word(0));
            if (operator == null || operator.precedence < precedenceMin) {
                return left;
            }
            Token token = tokens.take();
            boolean isBool = tokens.accept("bool");
            LogQlBinaryExpression.Matching matching = parseMatching();
            // Precedence climbing: only the power operator is right-associative.
            LogQlMetricExpression right =
                    parseExpression(operator.precedence + (operator == LogQlOperator.POWER ? 0 : 1));
            if (operator.isSetOperator() && (left instanceof Scalar || right instanceof Scalar)) {
                throw tokens.error(
                        token,
                        "unexpected literal for a leg of logical/set binary operation (" + operator.symbol
                                + "); use vector(…)");
            }
            left = left instanceof Scalar(double leftValue) && right instanceof Scalar(double rightValue)
                    ? new Scalar(operator.apply(leftValue, rightValue))
                    : new LogQlBinaryExpression(operator, isBool, matching, left, right);
        }
    }

    private LogQlBinaryExpression.Matching parseMatching() {
        if (!tokens.is("on", "ignoring")) {
            return new LogQlBinaryExpression.Matching(
                    LabelGrouping.ALL_LABELS, LogQlBinaryExpression.Cardinality.NONE, Set.of());
        }
        LabelGrouping on = new LabelGrouping(tokens.expect("on", "ignoring").equals("ignoring"), parseLabelNames());
        LogQlBinaryExpression.Cardinality many = tokens.accept("group_left")
                ? LogQlBinaryExpression.Cardinality.LEFT
                : tokens.accept("group_right")
                        ? LogQlBinaryExpression.Cardinality.RIGHT
                        : LogQlBinaryExpression.Cardinality.NONE;
        return new LogQlBinaryExpression.Matching(
                on,
                many,
                many != LogQlBinaryExpression.Cardinality.NONE && tokens.is("(") ? parseLabelNames() : Set.of());
    }

    private LogQlMetricExpression parseOperand() {
        tokens.countPart();
        if (tokens.is("(")) {
            return tokens.inParentheses(this::parseExpression);
        }
        if (tokens.is(Kind.NUMBER) || tokens.is("-", "+")) {
            return new Scalar(tokens.number());
        }
        LogQlRangeFunction function = LogQlRangeFunction.of(tokens.word(0));
        if (function != null) {
            return parseRangeAggregation(function);
        }
        if (tokens.accept("vector")) {
            return new LogQlMetricExpression.Vector(tokens.inParentheses(tokens::number));
        }
        if (tokens.accept("label_replace")) {
            return tokens.inParentheses(this::parseLabelReplace);
        }
        if (tokens.is(
                "sum",
                "avg",
                "min",
                "max",
                "count",
                "stddev",
                "stdvar",
                "topk",
                "approx_topk",
                "bottomk",
                "sort",
                "sort_desc")) {
            return parseVectorAggregation();
        }
        throw tokens.unexpected(
                tokens.is("{")
                        ? "a function such as count_over_time around the log query"
                        : "{ or a function or NUMBER");
    }

    private LogQlMetricExpression parseVectorAggregation() {
        String name = tokens.word(0);
        Token token = tokens.take();
        Optional<LabelGrouping> leadingGrouping = parseGrouping();
        record Arguments(int count, LogQlMetricExpression inner) {}
        // The names that end in k are topk, approx_topk and bottomk, which take a count first.
        Arguments arguments =
                tokens.inParentheses(() -> new Arguments(name.endsWith("k") ? parseTopCount() : 0, parseExpression()));
        Optional<LabelGrouping> explicitGrouping = leadingGrouping.or(this::parseGrouping);
        if (explicitGrouping.isPresent() && (name.startsWith("sort") || name.equals("approx_topk"))) {
            throw tokens.error(token, "grouping not allowed for " + name + " aggregation");
        }
        LabelGrouping grouping = explicitGrouping.orElse(LabelGrouping.NO_LABELS);
        LogQlMetricExpression inner = arguments.inner();
        if (name.endsWith("k")) {
            return new VectorAggregation.Top(arguments.count(), !name.equals("bottomk"), grouping, inner);
        }
        if (name.startsWith("sort")) {
            return new VectorAggregation.Sort(name.equals("sort_desc"), inner);
        }
        SampleAggregate.Fold fold = SampleAggregate.Fold.valueOf(name.toUpperCase(Locale.ROOT));
        VectorAggregation unoptimized = new VectorAggregation(fold, grouping, inner);
        return inner instanceof RangeAggregation range
                ? range.pushDownAggregation(fold, grouping).orElse(unoptimized)
                : unoptimized;
    }

    private int parseTopCount() {
        Token token = tokens.peek();
        double count = tokens.number();
        if (count < 1 || count != Math.rint(count)) {
            throw tokens.error(token, "invalid parameter: the number of series must be a whole number above 0");
        }
        tokens.expect(",");
        return (int) count;
    }

    private LogQlMetricExpression parseRangeAggregation(LogQlRangeFunction function) {
        Token token = tokens.take();
        record Arguments(double quantile, LogQlRange range) {}
        Arguments arguments = tokens.inParentheses(() -> {
            double quantile = 0;
            if (function == LogQlRangeFunction.QUANTILE_OVER_TIME) {
                quantile = tokens.number();
                tokens.expect(",");
            }
            return new Arguments(quantile, new LogQlRangeParser(tokens).parse());
        });
        boolean isUnwrapped = arguments.range().unwrap() != null;
        if (!function.allows(isUnwrapped)) {
            throw tokens.error(
                    token, "invalid aggregation " + token.text() + (isUnwrapped ? " with unwrap" : " without unwrap"));
        }
        Optional<LabelGrouping> grouping = parseGrouping();
        if (grouping.isPresent() && !function.allowsGrouping()) {
            throw tokens.error(token, "grouping not allowed for " + token.text() + " aggregation");
        }
        pipelines.add(arguments.range().pipeline());
        LabelGrouping defaultGrouping =
                function == LogQlRangeFunction.ABSENT_OVER_TIME ? LabelGrouping.NO_LABELS : LabelGrouping.ALL_LABELS;
        return new RangeAggregation(
                function, arguments.quantile(), arguments.range(), grouping.orElse(defaultGrouping));
    }

    private LogQlMetricExpression parseLabelReplace() {
        LogQlMetricExpression inner = parseExpression();
        String target = nextString();
        String replacement = nextString();
        String source = nextString();
        String regex = nextString();
        return new LogQlMetricExpression.Replace(
                inner,
                target,
                replacement,
                source,
                tokens.checked(() -> tokens.regexes().compile(regex, Pattern.DOTALL)));
    }

    private String nextString() {
        tokens.expect(",");
        return tokens.string();
    }

    private Optional<LabelGrouping> parseGrouping() {
        return tokens.is("by", "without")
                ? Optional.of(new LabelGrouping(tokens.expect("by", "without").equals("without"), parseLabelNames()))
                : Optional.empty();
    }

    private Set<String> parseLabelNames() {
        return tokens.inParentheses(() -> tokens.is(")") ? Set.of() : Set.copyOf(tokens.list(tokens::identifier)));
    }
}
