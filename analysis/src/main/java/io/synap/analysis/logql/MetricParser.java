package io.synap.analysis.logql;

import com.google.re2j.Pattern;
import io.synap.analysis.logql.Expression.Scalar;
import io.synap.analysis.logql.Lexer.Kind;
import io.synap.analysis.logql.Lexer.Token;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;

/** Parses a metric query. */
final class MetricParser {
    private final Tokens tokens;
    private final List<Pipeline> pipelines = new ArrayList<>();

    MetricParser(Tokens tokens) {
        this.tokens = tokens;
    }

    List<Pipeline> pipelines() {
        return pipelines;
    }

    Expression expression() {
        return expression(0);
    }

    private Expression expression(int precedenceMin) {
        Expression left = operand();
        while (true) {
            Operator operator = Operator.of(tokens.word(0));
            if (operator == null || operator.precedence < precedenceMin) {
                return left;
            }
            Token place = tokens.take();
            boolean isBool = tokens.accept("bool");
            Binary.Matching matching = matching();
            Expression right = expression(operator.precedence + (operator == Operator.POWER ? 0 : 1));
            if (operator.isOfSets() && (left instanceof Scalar || right instanceof Scalar)) {
                throw tokens.error(
                        place,
                        "unexpected literal for a leg of logical/set binary operation (" + operator.symbol
                                + "); use vector(…)");
            }
            left = left instanceof Scalar(double one) && right instanceof Scalar(double other)
                    ? new Scalar(operator.apply(one, other))
                    : new Binary(operator, isBool, matching, left, right);
        }
    }

    private Binary.Matching matching() {
        if (!tokens.is("on", "ignoring")) {
            return new Binary.Matching(Grouping.ALL_LABELS, Binary.Many.NONE, Set.of());
        }
        Grouping on = new Grouping(tokens.expect("on", "ignoring").equals("ignoring"), names());
        Binary.Many many = tokens.accept("group_left")
                ? Binary.Many.LEFT
                : tokens.accept("group_right") ? Binary.Many.RIGHT : Binary.Many.NONE;
        return new Binary.Matching(on, many, many != Binary.Many.NONE && tokens.is("(") ? names() : Set.of());
    }

    private Expression operand() {
        tokens.countPart();
        if (tokens.is("(")) {
            return tokens.inParentheses(this::expression);
        }
        if (tokens.is(Kind.NUMBER) || tokens.is("-", "+")) {
            return new Scalar(tokens.number());
        }
        RangeFunction function = RangeFunction.of(tokens.word(0));
        if (function != null) {
            return rangeAggregation(function);
        }
        if (tokens.accept("vector")) {
            return new Expression.Vector(tokens.inParentheses(tokens::number));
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

    private Expression aggregation() {
        String name = tokens.word(0);
        Token place = tokens.take();
        Optional<Grouping> before = grouping();
        record Arguments(int count, Expression inner) {}
        Arguments arguments = tokens.inParentheses(() -> new Arguments(name.endsWith("k") ? count() : 0, expression()));
        Optional<Grouping> written = before.or(this::grouping);
        if (written.isPresent() && (name.startsWith("sort") || name.equals("approx_topk"))) {
            throw tokens.error(place, "grouping not allowed for " + name + " aggregation");
        }
        Grouping grouping = written.orElse(Grouping.NO_LABELS);
        Expression inner = arguments.inner();
        if (name.endsWith("k")) {
            return new Aggregation.Top(arguments.count(), !name.equals("bottomk"), grouping, inner);
        }
        if (name.startsWith("sort")) {
            return new Aggregation.Sort(name.equals("sort_desc"), inner);
        }
        Summary.Fold fold = Summary.Fold.valueOf(name.toUpperCase(Locale.ROOT));
        Aggregation general = new Aggregation(fold, grouping, inner);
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

    private Expression rangeAggregation(RangeFunction function) {
        Token place = tokens.take();
        record Arguments(double share, LogRange range) {}
        Arguments arguments = tokens.inParentheses(() -> {
            double share = 0;
            if (function == RangeFunction.QUANTILE_OVER_TIME) {
                share = tokens.number();
                tokens.expect(",");
            }
            return new Arguments(share, new LogRangeParser(tokens).parse());
        });
        boolean isUnwrapped = arguments.range().unwrap() != null;
        if (!function.allows(isUnwrapped)) {
            throw tokens.error(
                    place, "invalid aggregation " + place.text() + (isUnwrapped ? " with unwrap" : " without unwrap"));
        }
        Optional<Grouping> grouping = grouping();
        if (grouping.isPresent() && !function.allowsGrouping()) {
            throw tokens.error(place, "grouping not allowed for " + place.text() + " aggregation");
        }
        pipelines.add(arguments.range().pipeline());
        Grouping usual = function == RangeFunction.ABSENT_OVER_TIME ? Grouping.NO_LABELS : Grouping.ALL_LABELS;
        return new RangeAggregation(function, arguments.share(), arguments.range(), grouping.orElse(usual));
    }

    private Expression replace() {
        Expression inner = expression();
        String target = nextString();
        String replacement = nextString();
        String source = nextString();
        String regex = nextString();
        return new Expression.Replace(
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

    private Optional<Grouping> grouping() {
        return tokens.is("by", "without")
                ? Optional.of(new Grouping(tokens.expect("by", "without").equals("without"), names()))
                : Optional.empty();
    }

    private Set<String> names() {
        return tokens.inParentheses(() -> tokens.is(")") ? Set.of() : Set.copyOf(tokens.list(tokens::identifier)));
    }
}
