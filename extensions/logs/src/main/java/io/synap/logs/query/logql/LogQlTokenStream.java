package io.synap.logs.query.logql;

import io.synap.extension.text.BoundedRegexCompiler;
import io.synap.logs.query.logql.LogQlLexer.Kind;
import io.synap.logs.query.logql.LogQlLexer.Token;
import io.synap.protocol.error.SynapException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.function.Supplier;

/** The parsers' position in a query, and its size limits. Keywords are case-insensitive. */
final class LogQlTokenStream {
    static final int LENGTH_MAX = 32_768;
    static final int DEPTH_MAX = 64;

    /**
     * The limit on stages, filters and operators combined. Chains of them add recursion depth even without parentheses.
     */
    static final int PARTS_MAX = 500;

    private final LogQlLexer lexer;
    private final List<Token> tokens = new ArrayList<>();
    private final BoundedRegexCompiler regexes = new BoundedRegexCompiler();
    private int position;
    private int depth;
    private int parts;

    LogQlTokenStream(String text) {
        lexer = new LogQlLexer(text);
        if (text.length() > LENGTH_MAX) {
            throw lexer.error(LENGTH_MAX, "the query is longer than " + LENGTH_MAX + " characters");
        }
    }

    BoundedRegexCompiler regexes() {
        return regexes;
    }

    Token peek() {
        return peek(0);
    }

    Token peek(int ahead) {
        while (tokens.size() <= position + ahead) {
            tokens.add(lexer.next());
        }
        return tokens.get(position + ahead);
    }

    /** The keyword or the symbol at this distance, in lower case; empty for other tokens. */
    String word(int ahead) {
        Token token = peek(ahead);
        return token.kind() == Kind.SYMBOL || token.kind() == Kind.IDENTIFIER
                ? token.text().toLowerCase(Locale.ROOT)
                : "";
    }

    boolean is(String... words) {
        return Arrays.asList(words).contains(word(0));
    }

    boolean is(Kind kind) {
        return peek().kind() == kind;
    }

    boolean startsLogQuery() {
        int ahead = 0;
        while (word(ahead).equals("(")) {
            ahead++;
        }
        return word(ahead).equals("{");
    }

    Token take() {
        Token token = peek();
        position++;
        return token;
    }

    boolean accept(String word) {
        boolean matches = is(word);
        position += matches ? 1 : 0;
        return matches;
    }

    String expect(String... words) {
        if (!is(words)) {
            throw unexpected(String.join(" or ", words));
        }
        return take().text().toLowerCase(Locale.ROOT);
    }

    String expect(Kind kind) {
        if (!is(kind)) {
            throw unexpected(kind.name());
        }
        return take().text();
    }

    String string() {
        return expect(Kind.STRING);
    }

    String identifier() {
        return expect(Kind.IDENTIFIER);
    }

    /** Consumes an optional sign and returns 1 or -1. */
    int sign() {
        return is("-", "+") && take().text().equals("-") ? -1 : 1;
    }

    double number() {
        int sign = sign();
        String digits = expect(Kind.NUMBER);
        return sign * checked(() -> QuantityParser.number(digits));
    }

    void expectEnd() {
        if (!is(Kind.END)) {
            throw unexpected("the end of the query");
        }
    }

    /** One or more items with commas between them. */
    <T> List<T> list(Supplier<T> item) {
        List<T> items = new ArrayList<>();
        do {
            items.add(item.get());
        } while (accept(","));
        return items;
    }

    <T> T inParentheses(Supplier<T> inner) {
        expect("(");
        if (++depth > DEPTH_MAX) {
            throw error(tokens.get(position - 1), "the query nests deeper than " + DEPTH_MAX + " levels");
        }
        T result = inner.get();
        depth--;
        expect(")");
        return result;
    }

    void countPart() {
        if (++parts > PARTS_MAX) {
            throw error(peek(), "the query has more than " + PARTS_MAX + " stages, filters and operands");
        }
    }

    /** Runs a conversion, and reports an IllegalArgumentException as a parse error at the last consumed token. */
    <T> T checked(Supplier<T> conversion) {
        Token last = tokens.get(position - 1);
        try {
            return conversion.get();
        } catch (IllegalArgumentException e) {
            throw error(last, String.valueOf(e.getMessage()));
        }
    }

    SynapException unexpected(String expected) {
        Token token = peek();
        String actual = switch (token.kind()) {
            case END -> "$end";
            case SYMBOL -> token.text();
            case IDENTIFIER, STRING, NUMBER, QUANTITY, RANGE -> token.kind().name();
        };
        return error(token, "syntax error: unexpected " + actual + ", expecting " + expected);
    }

    SynapException error(Token token, String message) {
        return lexer.error(token.start(), message);
    }
}
