package io.synap.logs.query.logql;

import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A binary operator. A higher precedence binds more tightly. */
enum LogQlOperator {
    OR("or", 1),
    AND("and", 2),
    UNLESS("unless", 2),
    EQUAL("==", 3),
    UNEQUAL("!=", 3),
    GREATER(">", 3),
    AT_LEAST(">=", 3),
    LESS("<", 3),
    AT_MOST("<=", 3),
    PLUS("+", 4),
    MINUS("-", 4),
    TIMES("*", 5),
    DIVIDED("/", 5),
    MODULO("%", 5),
    POWER("^", 6);

    final String symbol;
    final int precedence;

    LogQlOperator(String symbol, int precedence) {
        this.symbol = symbol;
        this.precedence = precedence;
    }

    static @Nullable LogQlOperator of(String symbol) {
        return Stream.of(values())
                .filter(operator -> operator.symbol.equals(symbol))
                .findFirst()
                .orElse(null);
    }

    boolean isSetOperator() {
        return precedence < EQUAL.precedence;
    }

    boolean isComparison() {
        return precedence == EQUAL.precedence;
    }

    /** A comparison gives 1 or 0. As in Loki, a division by zero gives NaN. */
    double apply(double left, double right) {
        return switch (this) {
            case EQUAL -> left == right ? 1 : 0;
            case UNEQUAL -> left != right ? 1 : 0;
            case GREATER -> left > right ? 1 : 0;
            case AT_LEAST -> left >= right ? 1 : 0;
            case LESS -> left < right ? 1 : 0;
            case AT_MOST -> left <= right ? 1 : 0;
            case PLUS -> left + right;
            case MINUS -> left - right;
            case TIMES -> left * right;
            case DIVIDED -> right == 0 ? Double.NaN : left / right;
            case MODULO -> left % right;
            case POWER -> Math.pow(left, right);
            case OR, AND, UNLESS -> throw new IllegalStateException(symbol + " is not an operator on numbers");
        };
    }
}
