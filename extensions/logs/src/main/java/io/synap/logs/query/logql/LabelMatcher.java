package io.synap.logs.query.logql;

import java.util.function.Predicate;

/** A test of a label's text: {@code name="value"}, or with !=, =~ or !~. */
record LabelMatcher(String name, String operator, String value, Predicate<String> accepts) {
    /** Parses the operator and value after the label name. */
    static LabelMatcher parse(String name, LogQlTokenStream tokens) {
        String operator = tokens.expect("=", "!=", "=~", "!~");
        String value = tokens.string();
        Predicate<String> test = operator.endsWith("~")
                ? tokens.checked(() -> tokens.regexes().fullMatchPredicate(value))
                : value::equals;
        return new LabelMatcher(name, operator, value, operator.startsWith("!") ? test.negate() : test);
    }
}
