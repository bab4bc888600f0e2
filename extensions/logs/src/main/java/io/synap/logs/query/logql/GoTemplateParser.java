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
    private int position;
    private int depth;
    private int callCount;

    /**
     * The number of enclosing {@code with} blocks. Inside one, "." is the block's value instead of the line's labels.
     */
    private int withDepth;

    private GoTemplateParser(String text, BoundedRegexCompiler regexes) {
        this.text = text;
        functions = new GoTemplateFunctions(regexes);
    }

    /** @throws IllegalArgumentException with the reason */
    static GoTemplate parse(String text, BoundedRegexCompiler regexes) {
        GoTemplateParser parser = new GoTemplateParser(text, regexes);
        GoTemplate template = parser.parseBody();
        if (parser.position < text.length()) {
            throw invalid("unexpected {{" + parser.peekWord() + "}}");
        }
        return template;
    }

    static IllegalArgumentException invalid(String reason) {
        return new IllegalArgumentException("invalid template: " + reason);
    }

    /** Reads up to the end of the text, or up to the word "else" or "end". */
    private GoTemplate parseBody() {
        List<Term> terms = new ArrayList<>();
        while (position < text.length()) {
            int open = text.indexOf("{{", position);
            boolean trims = open >= 0 && text.startsWith("-", open + 2) && Character.isWhitespace(charAt(open + 3));
            String literal = text.substring(position, open < 0 ? text.length() : open);
            String trimmedLiteral = trims ? literal.stripTrailing() : literal;
            terms.add(_ -> trimmedLiteral);
            position = open < 0 ? text.length() : open + (trims ? 3 : 2);
            if (open < 0 || peekWord().equals("else") || peekWord().equals("end")) {
                break;
            }
            terms.add(parseAction());
        }
        return new GoTemplate(terms);
    }

    private Term parseAction() {
        if (accept("/*")) {
            int end = text.indexOf("*/", position);
            position = end < 0 ? text.length() : end + 2;
            expectActionEnd();
            return _ -> "";
        }
        String word = peekWord();
        if (word.equals("if") || word.equals("with")) {
            return parseWithDepthLimit(this::parseIfOrWith);
        }
        int start = position;
        position += word.length();
        if (word.startsWith("$") && (accept(":=") || (variables.contains(word) && accept("=")))) {
            Term value = parsePipeline();
            expectActionEnd();
            variables.add(word);
            return scope -> {
                scope.variables().put(word, value.value(scope));
                return "";
            };
        }
        position = start;
        Term value = parsePipeline();
        expectActionEnd();
        return value;
    }

    private Term parseIfOrWith() {
        boolean isWith = takeWord().equals("with");
        Term condition = parsePipeline();
        expectActionEnd();
        withDepth += isWith ? 1 : 0;
        GoTemplate then = parseBody();
        withDepth -= isWith ? 1 : 0;
        Term otherwise = parseElseAndEnd();
        return scope -> {
            Object value = condition.value(scope);
            if (!GoTemplateFunctions.isTruthy(value)) {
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

    private Term parseElseAndEnd() {
        Term otherwise = _ -> "";
        if (accept("else")) {
            if (peekWord().equals("if") || peekWord().equals("with")) {
                return parseWithDepthLimit(this::parseIfOrWith);
            }
            expectActionEnd();
            otherwise = parseBody()::text;
        }
        if (!accept("end")) {
            throw invalid("{{end}} is missing");
        }
        expectActionEnd();
        return otherwise;
    }

    /** The value before a "|" is the last argument of the function after it. */
    private Term parsePipeline() {
        Term value = isFunction(peekWord()) ? parseCall(List.of()) : parseOperand();
        while (accept("|")) {
            value = parseCall(List.of(value));
        }
        return value;
    }

    private Term parseCall(List<Term> piped) {
        String name = takeWord();
        List<Term> arguments = new ArrayList<>();
        while (!isAtEndOfArguments()) {
            arguments.add(parseOperand());
        }
        arguments.addAll(piped);
        return compileCall(name, arguments);
    }

    private Term compileCall(String name, List<Term> arguments) {
        if (UNSUPPORTED.contains(name)) {
            throw invalid("\"" + name + "\" is not supported");
        }
        if (++callCount > LogQlTokenStream.PARTS_MAX) {
            throw invalid("it has more than " + LogQlTokenStream.PARTS_MAX + " calls");
        }
        return functions.compileCall(name, arguments);
    }

    private Term parseOperand() {
        if (accept("(")) {
            Term inner = parseWithDepthLimit(this::parsePipeline);
            if (!accept(")")) {
                throw invalid("unclosed left parenthesis");
            }
            if (charAt(position) == '.') {
                throw invalid("fields of a value are not supported");
            }
            return inner;
        }
        if (charAt(position) == '"' || charAt(position) == '`') {
            int start = position;
            position = GoStringLiterals.findEnd(text, start);
            if (position < 0) {
                throw invalid("unterminated quoted string");
            }
            return new Constant(GoStringLiterals.unquote(text.substring(start, position)));
        }
        String word = takeWord();
        if (word.isEmpty()) {
            throw invalid(position == text.length() ? "unclosed action" : "unexpected \"" + charAt(position) + "\"");
        }
        if (isFunction(word)) {
            return compileCall(word, List.of());
        }
        if (word.startsWith("$")
                || (word.startsWith(".") && !LogQlLexer.isDigit(charAt(position - word.length() + 1)))) {
            return compileReference(word);
        }
        if (word.equals("true") || word.equals("false")) {
            return new Constant(word.equals("true"));
        }
        return new Constant(
                word.matches("[-+]?[0-9]{1,18}") ? (Object) Long.valueOf(word) : (Object) QuantityParser.number(word));
    }

    /** Compiles a reference to a variable, to all labels ("." or "$"), or to one label (".name" or "$.name"). */
    private Term compileReference(String word) {
        if (variables.contains(word) || (word.equals(".") && withDepth > 0)) {
            return scope -> scope.variables().getOrDefault(word, "");
        }
        if (word.equals(".") || word.equals("$")) {
            return scope -> {
                Map<String, String> labels = scope.entry().line().labels();
                // Charge the labels to the line's template work limit, at two bytes per character.
                scope.entry().countTemplateChars(LabelSets.bytes(labels) / 2);
                return labels;
            };
        }
        String name = word.substring(word.indexOf('.') + 1);
        if (!(word.startsWith("$.") || (word.startsWith(".") && withDepth == 0)) || name.contains(".")) {
            throw invalid(
                    word.contains(".") ? "fields of a value are not supported: " + word : "undefined variable " + word);
        }
        return scope -> scope.entry().get(name);
    }

    private Term parseWithDepthLimit(Supplier<Term> inner) {
        if (++depth > LogQlTokenStream.DEPTH_MAX) {
            throw invalid("it nests deeper than " + LogQlTokenStream.DEPTH_MAX + " levels");
        }
        Term term = inner.get();
        depth--;
        return term;
    }

    private void expectActionEnd() {
        if (accept("-}}")) {
            skipWhitespace();
        } else if (!accept("}}")) {
            throw invalid(position == text.length() ? "unclosed action" : "unexpected \"" + charAt(position) + "\"");
        }
    }

    private boolean isAtEndOfArguments() {
        skipWhitespace();
        return position == text.length() || "|)}".indexOf(charAt(position)) >= 0 || text.startsWith("-}}", position);
    }

    private static boolean isFunction(String word) {
        return !word.isEmpty()
                && (word.charAt(0) == '_' || Character.isLetter(word.charAt(0)))
                && !word.equals("true")
                && !word.equals("false");
    }

    /** The name, label, variable or number that follows; empty if none does. */
    private String peekWord() {
        skipWhitespace();
        int end = position + ("$-+".indexOf(charAt(position)) >= 0 ? 1 : 0);
        while (Character.isLetterOrDigit(charAt(end)) || charAt(end) == '_' || charAt(end) == '.') {
            end++;
        }
        return text.substring(position, end);
    }

    private String takeWord() {
        String word = peekWord();
        position += word.length();
        return word;
    }

    private boolean accept(String expected) {
        skipWhitespace();
        boolean matches = text.startsWith(expected, position);
        position += matches ? expected.length() : 0;
        return matches;
    }

    private void skipWhitespace() {
        while (Character.isWhitespace(charAt(position))) {
            position++;
        }
    }

    private char charAt(int index) {
        return index < text.length() ? text.charAt(index) : 0;
    }

    /** A literal, whose value a function can inspect at parse time. */
    record Constant(Object constant) implements Term {
        @Override
        public Object value(GoTemplate.Scope scope) {
            return constant;
        }
    }
}
