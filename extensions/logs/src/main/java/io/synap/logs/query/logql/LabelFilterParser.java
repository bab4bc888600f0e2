package io.synap.logs.query.logql;

import io.synap.logs.query.logql.LogQlLexer.Kind;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import java.util.function.ToDoubleFunction;

/** Reads one stage that filters by labels, such as {@code status >= 500 and took > 1s}. */
final class LabelFilterParser {
    private final LogQlTokenStream tokens;
    private final List<String> names = new ArrayList<>();

    private LabelFilterParser(LogQlTokenStream tokens) {
        this.tokens = tokens;
    }

    static LogQlStage parse(LogQlTokenStream tokens) {
        LabelFilterParser parser = new LabelFilterParser(tokens);
        Predicate<LogQlPipelineLine> filter = parser.parseOr();
        return new LogQlStage(LogQlStage.Kind.ONLY_LABELS, parser.names, filter);
    }

    private Predicate<LogQlPipelineLine> parseOr() {
        Predicate<LogQlPipelineLine> filter = parseAnd();
        while (tokens.accept("or")) {
            filter = filter.or(parseAnd());
        }
        return filter;
    }

    private Predicate<LogQlPipelineLine> parseAnd() {
        Predicate<LogQlPipelineLine> filter = parseImplicitAnd();
        while (tokens.accept("and")) {
            filter = filter.and(parseImplicitAnd());
        }
        return filter;
    }

    /** A comma or a blank means "and". As in Loki, it takes all that follows: {@code a, b or c} is {@code a and (b or c)}. */
    private Predicate<LogQlPipelineLine> parseImplicitAnd() {
        tokens.countPart();
        Predicate<LogQlPipelineLine> filter = tokens.is("(") ? tokens.inParentheses(this::parseOr) : parseComparison();
        boolean hasMore = tokens.accept(",")
                || tokens.is("(")
                || (tokens.is(Kind.IDENTIFIER) && !tokens.is("and", "or", "unless", "offset"));
        return hasMore ? filter.and(parseOr()) : filter;
    }

    private Predicate<LogQlPipelineLine> parseComparison() {
        String name = tokens.identifier();
        names.add(name);
        if (tokens.is("=~", "!~") || (tokens.is("=", "!=") && tokens.peek(1).kind() == Kind.STRING)) {
            Predicate<String> accepts = LabelMatcher.parse(name, tokens).accepts();
            return entry -> accepts.test(entry.get(name));
        }
        LogQlOperator operator = tokens.is("=") ? LogQlOperator.EQUAL : LogQlOperator.of(tokens.word(0));
        if (operator == null || !operator.isComparison()) {
            throw tokens.unexpected("a comparison such as = or >");
        }
        if (tokens.is("=", "!=") && tokens.word(1).equals("ip")) {
            tokens.take();
            IpAddressMatcher addresses = LogQlPipelineParser.parseIpMatcher(tokens);
            return entry -> entry.hasFailed()
                    || (entry.find(name) != null
                            && addresses.test(entry.get(name)) == (operator == LogQlOperator.EQUAL));
        }
        tokens.take();
        int sign = tokens.sign();
        if (!tokens.is(Kind.QUANTITY)) {
            return compare(name, QuantityParser::number, operator, sign * tokens.number());
        }
        String quantity = tokens.take().text();
        // A quantity that ends in a time unit is a duration; any other is a byte size.
        return "smhdwy".indexOf(quantity.charAt(quantity.length() - 1)) >= 0
                ? compare(
                        name,
                        QuantityParser::seconds,
                        operator,
                        sign * tokens.checked(() -> QuantityParser.nanos(quantity)) / 1e9)
                : compare(
                        name,
                        QuantityParser::bytes,
                        operator,
                        sign * tokens.checked(() -> QuantityParser.bytes(quantity)));
    }

    /**
     * Builds a numeric comparison. A line without the label is dropped; a line with an unparsable value is kept with an
     * error label.
     */
    private static Predicate<LogQlPipelineLine> compare(
            String name, ToDoubleFunction<String> reader, LogQlOperator operator, double limit) {
        return entry -> {
            String value = entry.find(name);
            try {
                return value != null && operator.apply(reader.applyAsDouble(value), limit) == 1;
            } catch (IllegalArgumentException e) {
                if (!entry.hasFailed()) {
                    entry.fail("LabelFilterErr", e.getMessage());
                }
                return true;
            }
        };
    }
}
