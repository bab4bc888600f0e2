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

    LogQlMetricExpression expression() {
        return expression(0);
    }

    private LogQlMetricExpression expression(int precedenceMin) {
        LogQlMetricExpression left = operand();
        while (true) {
            LogQlOperator operator = LogQlOperator.of(tokens.word(0));
            if (operator == null || operator.precedence < precedenceMin) {
                return left;
            }
            Token place = tokens.take();
            boolean isBool = tokens.accept("bool");
            LogQlBinaryExpression.Matching matching = matching();
            LogQlMetricExpression right = expression(operator.precedence + (operator == LogQlOperator.POWER ? 0 : 1));
            if (operator.isOfSets() && (left instanceof Scalar || right instanceof Scalar)) {
                throw tokens.error(
                        place,
                        "unexpected literal for a leg of logical/set binary operation (" + operator.symbol
                                + "); use vector(…)");
            }
            left = left instanceof Scalar(double one) && right instanceof Scalar(double other)
                    ? new Scalar(operator.apply(one, other))
                    : new LogQlBinaryExpression(operator, isBool, matching, left, right);
        }
    }

    private LogQlBinaryExpression.Matching matching() {
        if (!tokens.is("on", "ignoring")) {
            return new LogQlBinaryExpression.Matching(
                    LabelGrouping.ALL_LABELS, LogQlBinaryExpression.Cardinality.NONE, Set.of());
        }
        LabelGrouping on = new LabelGrouping(tokens.expect("on", "ignoring").equals("ignoring"), names());
        LogQlBinaryExpression.Cardinality many = tokens.accept("group_left")
                ? LogQlBinaryExpression.Cardinality.LEFT
                : tokens.accept("group_right")
                        ? LogQlBinaryExpression.Cardinality.RIGHT
                        : LogQlBinaryExpression.Cardinality.NONE;
        return new LogQlBinaryExpression.Matching(
                on, many, many != LogQlBinaryExpression.Cardinality.NONE && tokens.is("(") ? names() : Set.of());
    }

    private LogQlMetricExpression operand() {
        tokens.countPart();
        if (tokens.is("(")) {
            return tokens.inParentheses(this::expression);
        }
        if (tokens.is(Kind.NUMBER) || tokens.is("-", "+")) {
            return new Scalar(tokens.number());
        }
        LogQlRangeFunction function = LogQlRangeFunction.of(tokens.word(0));
        if (function != null) {
            return rangeAggregation(function);
        }
        if (tokens.accept("vector")) {
            return new LogQlMetricExpression.Vector(tokens.inParentheses(tokens::number));
        }
        if (tokens.accept("label_replace")) {
            return tokens.inParentheses(this::replace);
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
            return aggregation();
        }
        throw tokens.unexpected(
                tokens.is("{")
                        ? "a function such as count_over_time around the log query"
                        : "{ or a function or NUMBER");
    }

    private LogQlMetricExpression aggregation() {
        String name = tokens.word(0);
        Token place = tokens.take();
        Optional<LabelGrouping> before = grouping();
        record Arguments(int count, LogQlMetricExpression inner) {}
        Arguments arguments = tokens.inParentheses(() -> new Arguments(name.endsWith("k") ? count() : 0, expression()));
        Optional<LabelGrouping> written = before.or(this::grouping);
        if (written.isPresent() && (name.startsWith("sort") || name.equals("approx_topk"))) {
            throw tokens.error(place, "grouping not allowed for " + name + " aggregation");
        }
        LabelGrouping grouping = written.orElse(LabelGrouping.NO_LABELS);
        LogQlMetricExpression inner = arguments.inner();
        if (name.endsWith("k")) {
            return new VectorAggregation.Top(arguments.count(), !name.equals("bottomk"), grouping, inner);
        }
        if (name.startsWith("sort")) {
            return new VectorAggregation.Sort(name.equals("sort_desc"), inner);
        }
        SampleAggregate.Fold fold = SampleAggregate.Fold.valueOf(name.toUpperCase(Locale.ROOT));
        VectorAggregation general = new VectorAggregation(fold, grouping, inner);
        return inner instanceof RangeAggregation range
                ? range.within(fold, grouping).orElse(general)
                : general;
    }

    private int count() {
        Token place = tokens.peek();
        double count = tokens.number();
        if (count < 1 || count != Math.rint(count)) {
            throw tokens.error(place, "invalid parameter: the number of series must be a whole number above 0");
        }
        tokens.expect(",");
        return (int) count;
    }

    private LogQlMetricExpression rangeAggregation(LogQlRangeFunction function) {
        Token place = tokens.take();
        record Arguments(double share, LogQlRange range) {}
        Arguments arguments = tokens.inParentheses(() -> {
            double share = 0;
            if (function == LogQlRangeFunction.QUANTILE_OVER_TIME) {
                share = tokens.number();
                tokens.expect(",");
            }
            return new Arguments(share, new LogQlRangeParser(tokens).parse());
        });
        boolean isUnwrapped = arguments.range().unwrap() != null;
        if (!function.allows(isUnwrapped)) {
            throw tokens.error(
                    place, "invalid aggregation " + place.text() + (isUnwrapped ? " with unwrap" : " without unwrap"));
        }
        Optional<LabelGrouping> grouping = grouping();
        if (grouping.isPresent() && !function.allowsGrouping()) {
            throw tokens.error(place, "grouping not allowed for " + place.text() + " aggregation");
        }
        pipelines.add(arguments.range().pipeline());
        LabelGrouping usual =
                function == LogQlRangeFunction.ABSENT_OVER_TIME ? LabelGrouping.NO_LABELS : LabelGrouping.ALL_LABELS;
        return new RangeAggregation(function, arguments.share(), arguments.range(), grouping.orElse(usual));
    }

    private LogQlMetricExpression replace() {
        LogQlMetricExpression inner = expression();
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

    private Optional<LabelGrouping> grouping() {
        return tokens.is("by", "without")
                ? Optional.of(new LabelGrouping(tokens.expect("by", "without").equals("without"), names()))
                : Optional.empty();
    }

    private Set<String> names() {
        return tokens.inParentheses(() -> tokens.is(")") ? Set.of() : Set.copyOf(tokens.list(tokens::identifier)));
    }
}
