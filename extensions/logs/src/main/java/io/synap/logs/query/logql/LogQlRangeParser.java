package io.synap.logs.query.logql;

import io.synap.logs.query.logql.LogQlLexer.Kind;
import io.synap.logs.query.logql.LogQlLexer.Token;
import java.util.ArrayList;
import java.util.List;
import java.util.function.ToDoubleFunction;
import org.jspecify.annotations.Nullable;

/** Reads the argument of a range function. Its range can stand after the selector or after the stages. */
final class LogQlRangeParser {
    private final LogQlTokenStream tokens;
    private LogQlRange.@Nullable Unwrap unwrap;
    private long rangeNanos;
    private long offsetNanos;

    LogQlRangeParser(LogQlTokenStream tokens) {
        this.tokens = tokens;
    }

    LogQlRange parse() {
        LogQlPipeline pipeline = parseLogExpression().pipeline();
        if (rangeNanos == 0) {
            throw tokens.unexpected("a range such as [5m]");
        }
        return new LogQlRange(pipeline, unwrap, rangeNanos, offsetNanos);
    }

    private LogQlPipelineParser parseLogExpression() {
        LogQlPipelineParser parser =
                tokens.is("(") ? tokens.inParentheses(this::parseLogExpression) : new LogQlPipelineParser(tokens);
        boolean isSelectorOnly = unwrap == null && !parser.pipeline().hasStages();
        parseRange();
        if (isSelectorOnly) {
            parser.parseStages();
            parseUnwrap();
            parseRange();
        }
        return parser;
    }

    private void parseRange() {
        if (rangeNanos != 0 || !tokens.is(Kind.RANGE)) {
            return;
        }
        Token range = tokens.take();
        rangeNanos = tokens.checked(() -> QuantityParser.nanos(range.text()));
        if (rangeNanos <= 0) {
            throw tokens.error(range, "a range must be longer than 0");
        }
        if (tokens.accept("offset")) {
            int sign = tokens.sign();
            if (!tokens.is(Kind.QUANTITY)) {
                throw tokens.unexpected("DURATION");
            }
            String offset = tokens.take().text();
            offsetNanos = sign * tokens.checked(() -> QuantityParser.nanos(offset));
        }
    }

    private void parseUnwrap() {
        if (!tokens.accept("|")) {
            return;
        }
        tokens.expect("unwrap");
        String conversion = tokens.word(1).equals("(") ? tokens.expect("bytes", "duration", "duration_seconds") : "";
        String label = conversion.isEmpty() ? tokens.identifier() : tokens.inParentheses(tokens::identifier);
        List<LogQlStage> filters = new ArrayList<>();
        while (tokens.accept("|")) {
            filters.add(LabelFilterParser.parse(tokens));
        }
        ToDoubleFunction<String> reader = switch (conversion) {
            case "" -> QuantityParser::number;
            case "bytes" -> QuantityParser::bytes;
            default -> QuantityParser::seconds;
        };
        unwrap = new LogQlRange.Unwrap(label, reader, filters);
    }
}
