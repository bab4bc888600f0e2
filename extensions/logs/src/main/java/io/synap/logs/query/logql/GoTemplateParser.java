package io.synap.logs.query.logql;

import io.synap.extension.text.BoundedRegexCompiler;
import io.synap.logs.query.logql.GoTemplate.Term;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Supplier;

/** Reads a {@link GoTemplate}: labels, literals, calls, pipes, variables, {@code if} and {@code with}. */
final class GoTemplateParser {
    private static final Set<String> UNSUPPORTED =
            Set.of("range", "define", "template", "block", "break", "continue", "nil");

    private final String text;
    private final GoTemplateFunctions functions;
    private final Set<String> variables = new HashSet<>();
    private int next;
    private int depth;
    private int calls;
    private int withs;

    private GoTemplateParser(String text, BoundedRegexCompiler regexes) {
        this.text = text;
        functions = new GoTemplateFunctions(regexes);
    }

    /** @throws IllegalArgumentException with the reason */
    static GoTemplate parse(String text, BoundedRegexCompiler regexes) {
        GoTemplateParser parser = new GoTemplateParser(text, regexes);
        GoTemplate template = parser.body();
        if (parser.next < text.length()) {
            throw invalid("unexpected {{" + parser.word() + "}}");
        }
        return template;
    }

    static IllegalArgumentException invalid(String reason) {
        return new IllegalArgumentException("invalid template: " + reason);
    }

    /** Reads up to the end of the text, or up to the word "else" or "end". */
    private GoTemplate body() {
        List<Term> terms = new ArrayList<>();
        while (next < text.length()) {
            int open = text.indexOf("{{", next);
            boolean trims = open >= 0 && text.startsWith("-", open + 2) && Character.isWhitespace(at(open + 3));
            String literal = text.substring(next, open < 0 ? text.length() : open);
            String kept = trims ? literal.stripTrailing() : literal;
            terms.add(_ -> kept);
            next = open < 0 ? text.length() : open + (trims ? 3 : 2);
            if (open < 0 || word().equals("else") || word().equals("end")) {
                break;
            }
            terms.add(action());
        }
        return new GoTemplate(terms);
    }

    private Term action() {
        if (accept("/*")) {
            int end = text.indexOf("*/", next);
            next = end < 0 ? text.length() : end + 2;
            close();
            return _ -> "";
        }
        String word = word();
        if (word.equals("if") || word.equals("with")) {
            return nested(this::branch);
        }
        int start = next;
        next += word.length();
        if (word.startsWith("$") && (accept(":=") || (variables.contains(word) && accept("=")))) {
            Term value = pipe();
            close();
            variables.add(word);
            return scope -> {
                scope.variables().put(word, value.value(scope));
                return "";
            };
        }
        next = start;
        Term value = pipe();
        close();
        return value;
    }

    private Term branch() {
        boolean isWith = take().equals("with");
        Term condition = pipe();
        close();
        withs += isWith ? 1 : 0;
        GoTemplate then = body();
        withs -= isWith ? 1 : 0;
        Term otherwise = otherwise();
        return scope -> {
            Object value = condition.value(scope);
            if (!GoTemplateFunctions.isTrue(value)) {
                return otherwise.value(scope);
            }
            if (!isWith) {
                return then.text(scope);
            }
            Object outer = Objects.requireNonNullElse(scope.variables().put(".", value), "");
            String result = then.text(scope);
            scope.variables().put(".", outer);
            return result;
        };
    }

    private Term otherwise() {
        Term otherwise = _ -> "";
        if (accept("else")) {
            if (word().equals("if") || word().equals("with")) {
                return nested(this::branch);
            }
            close();
            otherwise = body()::text;
        }
        if (!accept("end")) {
            throw invalid("{{end}} is missing");
        }
        close();
        return otherwise;
    }

    /** The value before a "|" is the last argument of the function after it. */
    private Term pipe() {
        Term value = isFunction(word()) ? call(List.of()) : operand();
        while (accept("|")) {
            value = call(List.of(value));
        }
        return value;
    }

    private Term call(List<Term> piped) {
        String name = take();
        List<Term> arguments = new ArrayList<>();
        while (!isAtEnd()) {
            arguments.add(operand());
        }
        arguments.addAll(piped);
        return function(name, arguments);
    }

    private Term function(String name, List<Term> arguments) {
        if (UNSUPPORTED.contains(name)) {
            throw invalid("\"" + name + "\" is not supported");
        }
        if (++calls > LogQlTokenStream.PARTS_MAX) {
            throw invalid("it has more than " + LogQlTokenStream.PARTS_MAX + " calls");
        }
        return functions.call(name, arguments);
    }

    private Term operand() {
        if (accept("(")) {
            Term inner = nested(this::pipe);
            if (!accept(")")) {
                throw invalid("unclosed left parenthesis");
            }
            if (at(next) == '.') {
                throw invalid("fields of a value are not supported");
            }
            return inner;
        }
        if (at(next) == '"' || at(next) == '`') {
            int start = next;
            next = GoStringLiterals.end(text, start);
            if (next < 0) {
                throw invalid("unterminated quoted string");
            }
            return new Constant(GoStringLiterals.read(text.substring(start, next)));
        }
        String word = take();
        if (word.isEmpty()) {
            throw invalid(next == text.length() ? "unclosed action" : "unexpected \"" + at(next) + "\"");
        }
        if (isFunction(word)) {
            return function(word, List.of());
        }
        if (word.startsWith("$") || (word.startsWith(".") && !LogQlLexer.isDigit(at(next - word.length() + 1)))) {
            return reference(word);
        }
        if (word.equals("true") || word.equals("false")) {
            return new Constant(word.equals("true"));
        }
        return new Constant(
                word.matches("[-+]?[0-9]{1,18}") ? (Object) Long.valueOf(word) : (Object) QuantityParser.number(word));
    }

    private Term reference(String word) {
        if (variables.contains(word) || (word.equals(".") && withs > 0)) {
            return scope -> scope.variables().getOrDefault(word, "");
        }
        if (word.equals(".") || word.equals("$")) {
            return scope -> {
                Map<String, String> labels = scope.entry().line().labels();
                scope.entry().countTemplateChars(LabelSets.bytes(labels) / 2);
                return labels;
            };
        }
        String name = word.substring(word.indexOf('.') + 1);
        if (!(word.startsWith("$.") || (word.startsWith(".") && withs == 0)) || name.contains(".")) {
            throw invalid(
                    word.contains(".") ? "fields of a value are not supported: " + word : "undefined variable " + word);
        }
        return scope -> scope.entry().get(name);
    }

    private Term nested(Supplier<Term> inner) {
        if (++depth > LogQlTokenStream.DEPTH_MAX) {
            throw invalid("it nests deeper than " + LogQlTokenStream.DEPTH_MAX + " levels");
        }
        Term term = inner.get();
        depth--;
        return term;
    }

    private void close() {
        if (accept("-}}")) {
            skipBlanks();
        } else if (!accept("}}")) {
            throw invalid(next == text.length() ? "unclosed action" : "unexpected \"" + at(next) + "\"");
        }
    }

    private boolean isAtEnd() {
        skipBlanks();
        return next == text.length() || "|)}".indexOf(at(next)) >= 0 || text.startsWith("-}}", next);
    }

    private static boolean isFunction(String word) {
        return !word.isEmpty()
                && (word.charAt(0) == '_' || Character.isLetter(word.charAt(0)))
                && !word.equals("true")
                && !word.equals("false");
    }

    /** The name, label, variable or number that follows; empty if none does. */
    private String word() {
        skipBlanks();
        int end = next + ("$-+".indexOf(at(next)) >= 0 ? 1 : 0);
        while (Character.isLetterOrDigit(at(end)) || at(end) == '_' || at(end) == '.') {
            end++;
        }
        return text.substring(next, end);
    }

    private String take() {
        String word = word();
        next += word.length();
        return word;
    }

    private boolean accept(String expected) {
        skipBlanks();
        boolean isThere = text.startsWith(expected, next);
        next += isThere ? expected.length() : 0;
        return isThere;
    }

    private void skipBlanks() {
        while (Character.isWhitespace(at(next))) {
            next++;
        }
    }

    private char at(int index) {
        return index < text.length() ? text.charAt(index) : 0;
    }

    /** A literal, which a function can look at before any line comes. */
    record Constant(Object constant) implements Term {
        @Override
        public Object value(GoTemplate.Scope scope) {
            return constant;
        }
    }
}
