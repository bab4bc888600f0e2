package io.synap.logs.query.logql;

import com.google.re2j.Matcher;
import com.google.re2j.Pattern;
import io.synap.extension.text.BoundedRegexCompiler;
import io.synap.logs.query.logql.GoTemplate.Term;
import java.math.BigDecimal;
import java.math.MathContext;
import java.math.RoundingMode;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.temporal.ChronoField;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.function.BinaryOperator;
import java.util.function.Function;
import java.util.function.LongBinaryOperator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The Go template functions for LogQL's {@code line_format} and {@code label_format}, with the names and argument order
 * that they have in Loki. Calls count their input and output characters against the line's template work limit.
 */
final class GoTemplateFunctions {
    private static final int UNLIMITED = Integer.MAX_VALUE;
    private static final Map<String, Definition> DEFINITIONS = new HashMap<>();

    private record Definition(int argumentsMin, int argumentsMax, Function<Arguments, Object> body) {}

    private record Arguments(List<Object> values, LogQlPipelineLine entry) {
        String text(int index) {
            return GoValueFormatter.text(values.get(index));
        }

        /** As in Loki, a non-numeric string converts to 0. */
        double number(int index) {
            try {
                return values.get(index) instanceof Number number
                        ? number.doubleValue()
                        : QuantityParser.number(text(index));
            } catch (IllegalArgumentException _) {
                return 0;
            }
        }

        long integer(int index) {
            if (values.get(index) instanceof Number number) {
                return number.longValue();
            }
            try {
                return Long.parseLong(text(index).replaceFirst("\\.0+$", ""));
            } catch (NumberFormatException _) {
                return 0;
            }
        }

        Instant time(int index) {
            if (values.get(index) instanceof Instant time) {
                return time;
            }
            throw new IllegalArgumentException("expected a time, such as __timestamp__");
        }

        int compareFirstWith(int index) {
            if (values.getFirst() instanceof Number != values.get(index) instanceof Number) {
                throw new IllegalArgumentException(
                        "incompatible types for comparison; convert a label with int or float64");
            }
            if (values.getFirst() instanceof Long left && values.get(index) instanceof Long right) {
                return left.compareTo(right);
            }
            return values.getFirst() instanceof Number
                    ? Double.compare(number(0), number(index))
                    : text(0).compareTo(text(index));
        }
    }

    static {
        defineStringFunctions();
        defineTrimFunctions();
        defineLogicFunctions();
        defineMathFunctions();
        defineTimeFunctions();
    }

    private final BoundedRegexCompiler regexes;

    GoTemplateFunctions(BoundedRegexCompiler regexes) {
        this.regexes = regexes;
    }

    static boolean isTruthy(Object value) {
        return switch (value) {
            case Boolean truth -> truth;
            case String text -> !text.isEmpty();
            case Number number -> number.doubleValue() != 0;
            default -> true;
        };
    }

    /**
     * Compiles a function call into a term, which is evaluated for each log line.
     *
     * @throws IllegalArgumentException if there is no such function with this many arguments
     */
    Term compileCall(String name, List<Term> terms) {
        if (terms.isEmpty() && (name.equals("__line__") || name.equals("__timestamp__"))) {
            return name.equals("__line__")
                    ? scope -> scope.entry().text()
                    : scope -> Instant.EPOCH.plusNanos(scope.entry().nanos());
        }
        if (!terms.isEmpty() && (name.equals("and") || name.equals("or"))) {
            return scope -> shortCircuit(name.equals("or"), terms, scope);
        }
        Definition definition =
                name.equals("count") || name.equals("regexReplaceAll") || name.equals("regexReplaceAllLiteral")
                        ? compileRegexFunction(name, terms)
                        : DEFINITIONS.get(name);
        if (definition == null) {
            throw GoTemplateParser.invalid("function \"" + name + "\" is not supported");
        }
        if (terms.size() < definition.argumentsMin() || terms.size() > definition.argumentsMax()) {
            throw GoTemplateParser.invalid("wrong number of arguments for " + name);
        }
        return scope -> {
            List<Object> values = new ArrayList<>();
            long length = 0;
            for (Term term : terms) {
                Object value = term.value(scope);
                length += value instanceof String text
                        ? text.length()
                        : value instanceof Map ? GoValueFormatter.text(value).length() : 0;
                GoTemplate.checkLength(length);
                values.add(value);
            }
            scope.entry().countTemplateChars(length);
            Object result = definition.body().apply(new Arguments(values, scope.entry()));
            scope.entry().countTemplateChars(result instanceof String text ? text.length() : 0);
            return result;
        };
    }

    private static Object shortCircuit(boolean stopValue, List<Term> terms, GoTemplate.Scope scope) {
        Object value = "";
        for (Term term : terms) {
            value = term.value(scope);
            if (isTruthy(value) == stopValue) {
                break;
            }
        }
        return value;
    }

    private Definition compileRegexFunction(String name, List<Term> terms) {
        if (terms.isEmpty() || !(terms.getFirst() instanceof GoTemplateParser.Constant(String regex))) {
            throw GoTemplateParser.invalid("the first argument of " + name + " must be a regular expression in quotes");
        }
        Pattern pattern = regexes.compile(regex);
        if (name.equals("count")) {
            return new Definition(2, 2, args -> regexes.forEachMatch(pattern, args.text(1), _ -> {}));
        }
        return new Definition(3, 3, args -> {
            String text = args.text(1);
            StringBuilder result = new StringBuilder();
            int[] next = {0};
            regexes.forEachMatch(pattern, text, (Matcher match) -> {
                // Each match reads the whole replacement, also if that expands to nothing.
                args.entry().countTemplateChars(args.text(2).length());
                result.append(text, next[0], match.start())
                        .append(name.endsWith("Literal") ? args.text(2) : RegexReplacement.expand(args.text(2), match));
                GoTemplate.checkLength(result.length());
                next[0] = match.end();
            });
            return result.append(text, next[0], text.length()).toString();
        });
    }

    private static void define(
            String spaceSeparatedNames, int argumentsMin, int argumentsMax, Function<Arguments, Object> body) {
        Stream.of(spaceSeparatedNames.split(" "))
                .forEach(name -> DEFINITIONS.put(name, new Definition(argumentsMin, argumentsMax, body)));
    }

    private static void define(String spaceSeparatedNames, int arguments, Function<Arguments, Object> body) {
        define(spaceSeparatedNames, arguments, arguments, body);
    }

    private static void defineStringFunctions() {
        define("lower ToLower", 1, args -> args.text(0).toLowerCase(Locale.ROOT));
        define("upper ToUpper", 1, args -> args.text(0).toUpperCase(Locale.ROOT));
        define("title", 1, args -> GoTemplateStringFunctions.title(args.text(0)));
        define("replace", 3, args -> GoTemplateStringFunctions.replace(args.text(2), args.text(0), args.text(1), -1));
        define(
                "Replace",
                4,
                args -> GoTemplateStringFunctions.replace(args.text(0), args.text(1), args.text(2), args.integer(3)));
        define("repeat", 2, args -> GoTemplateStringFunctions.repeat(args.text(1), args.integer(0)));
        define("indent", 2, args -> GoTemplateStringFunctions.indent(args.text(1), args.integer(0)));
        define("nindent", 2, args -> "\n" + GoTemplateStringFunctions.indent(args.text(1), args.integer(0)));
        define(
                "printf",
                1,
                UNLIMITED,
                args -> GoValueFormatter.printf(
                        args.text(0), args.values().subList(1, args.values().size())));
        define(
                "print",
                0,
                UNLIMITED,
                args -> IntStream.range(0, args.values().size())
                        .mapToObj(i -> (i == 0
                                                || args.values().get(i) instanceof String
                                                || args.values().get(i - 1) instanceof String
                                        ? ""
                                        : " ")
                                + args.text(i))
                        .collect(Collectors.joining()));
        define("len", 1, args -> (long)
                (args.values().getFirst() instanceof Map<?, ?> labels
                        ? labels.size()
                        : args.text(0).getBytes(StandardCharsets.UTF_8).length));
        define("index", 2, args -> {
            if (args.values().getFirst() instanceof Map<?, ?> labels) {
                return Objects.toString(labels.get(args.text(1)), "");
            }
            throw new IllegalArgumentException("index takes the labels, as in index . \"name\"");
        });
        define(
                "b64enc",
                1,
                args -> Base64.getEncoder().encodeToString(args.text(0).getBytes(StandardCharsets.UTF_8)));
        define("b64dec", 1, args -> new String(Base64.getDecoder().decode(args.text(0)), StandardCharsets.UTF_8));
        define(
                "urlencode urlquery",
                1,
                args -> URLEncoder.encode(args.text(0), StandardCharsets.UTF_8)
                        .replace("*", "%2A")
                        .replace("%7E", "~"));
        define("urldecode", 1, args -> URLDecoder.decode(args.text(0), StandardCharsets.UTF_8));
    }

    private static void defineTrimFunctions() {
        define("trim TrimSpace", 1, args -> args.text(0).strip());
        define(
                "trimAll",
                2,
                args -> GoTemplateStringFunctions.trim(
                        args.text(1), args.text(0), /* trimsLeft= */ true, /* trimsRight= */ true));
        define(
                "Trim",
                2,
                args -> GoTemplateStringFunctions.trim(
                        args.text(0), args.text(1), /* trimsLeft= */ true, /* trimsRight= */ true));
        define(
                "TrimLeft",
                2,
                args -> GoTemplateStringFunctions.trim(
                        args.text(0), args.text(1), /* trimsLeft= */ true, /* trimsRight= */ false));
        define(
                "TrimRight",
                2,
                args -> GoTemplateStringFunctions.trim(
                        args.text(0), args.text(1), /* trimsLeft= */ false, /* trimsRight= */ true));
        define("trimPrefix", 2, args -> GoTemplateStringFunctions.withoutPrefix(args.text(1), args.text(0)));
        define("TrimPrefix", 2, args -> GoTemplateStringFunctions.withoutPrefix(args.text(0), args.text(1)));
        define("trimSuffix", 2, args -> GoTemplateStringFunctions.withoutSuffix(args.text(1), args.text(0)));
        define("TrimSuffix", 2, args -> GoTemplateStringFunctions.withoutSuffix(args.text(0), args.text(1)));
        define(
                "trunc",
                2,
                args -> args.integer(0) < 0
                        ? GoTemplateStringFunctions.last(args.text(1), -args.integer(0))
                        : GoTemplateStringFunctions.substring(args.text(1), 0, args.integer(0)));
        define(
                "substr",
                3,
                args -> GoTemplateStringFunctions.substring(
                        args.text(2), args.integer(0), args.integer(1) < 0 ? UNLIMITED : args.integer(1)));
        define(
                "alignLeft",
                2,
                args -> args.integer(0) < 0
                        ? args.text(1)
                        : GoTemplateStringFunctions.padded(
                                GoTemplateStringFunctions.substring(args.text(1), 0, args.integer(0)),
                                args.integer(0),
                                /* isLeftAligned= */ true,
                                " "));
        define(
                "alignRight",
                2,
                args -> args.integer(0) < 0
                        ? args.text(1)
                        : GoTemplateStringFunctions.padded(
                                GoTemplateStringFunctions.last(args.text(1), args.integer(0)),
                                args.integer(0),
                                /* isLeftAligned= */ false,
                                " "));
    }

    private static void defineLogicFunctions() {
        define("contains", 2, args -> args.text(1).contains(args.text(0)));
        define("hasPrefix", 2, args -> args.text(1).startsWith(args.text(0)));
        define("hasSuffix", 2, args -> args.text(1).endsWith(args.text(0)));
        define("default", 2, args -> args.values().get(isTruthy(args.values().get(1)) ? 1 : 0));
        define("not", 1, args -> !isTruthy(args.values().getFirst()));
        define(
                "eq",
                2,
                UNLIMITED,
                args -> IntStream.range(1, args.values().size()).anyMatch(i -> args.compareFirstWith(i) == 0));
        define("ne", 2, args -> args.compareFirstWith(1) != 0);
        define("lt", 2, args -> args.compareFirstWith(1) < 0);
        define("le", 2, args -> args.compareFirstWith(1) <= 0);
        define("gt", 2, args -> args.compareFirstWith(1) > 0);
        define("ge", 2, args -> args.compareFirstWith(1) >= 0);
    }

    private static void defineMathFunctions() {
        define("int", 1, args -> args.integer(0));
        define("float64", 1, args -> args.number(0));
        define("ceil", 1, args -> Math.ceil(args.number(0)));
        define("floor", 1, args -> Math.floor(args.number(0)));
        define("round", 2, 3, args -> {
            double factor = Math.pow(10, args.number(1));
            double scaled = args.number(0) * factor;
            return (scaled % 1 >= (args.values().size() == 3 ? args.number(2) : 0.5)
                            ? Math.ceil(scaled)
                            : Math.floor(scaled))
                    / factor;
        });
        define("bytes", 1, args -> QuantityParser.bytes(args.text(0)));
        define("duration duration_seconds", 1, args -> QuantityParser.seconds(args.text(0)));
        define("mod", 2, args -> args.integer(0) % requireNonZero(args.integer(1)));
        defineArithmetic("add", Long::sum, BigDecimal::add);
        defineArithmetic("sub", (left, right) -> left - right, BigDecimal::subtract);
        defineArithmetic(
                "mul", (left, right) -> left * right, (left, right) -> left.multiply(right, MathContext.DECIMAL128));
        defineArithmetic("div", (left, right) -> left / requireNonZero(right), (left, right) -> {
            // Called only to throw on division by zero.
            requireNonZero(right.signum());
            return left.divide(right, 16, RoundingMode.HALF_UP);
        });
        defineArithmetic("min", Math::min, BigDecimal::min);
        defineArithmetic("max", Math::max, BigDecimal::max);
    }

    /** Defines an integer function and its "f" variant, which uses decimal arithmetic so that 0.1 + 0.2 is 0.3. */
    private static void defineArithmetic(
            String name, LongBinaryOperator integerOperator, BinaryOperator<BigDecimal> decimalOperator) {
        define(
                name,
                1,
                UNLIMITED,
                args -> IntStream.range(0, args.values().size())
                        .mapToLong(args::integer)
                        .reduce(integerOperator)
                        .orElseThrow());
        define(
                name + "f",
                1,
                UNLIMITED,
                args -> IntStream.range(0, args.values().size())
                        .mapToDouble(args::number)
                        .reduce((left, right) -> decimalOperator
                                .apply(BigDecimal.valueOf(left), BigDecimal.valueOf(right))
                                .doubleValue())
                        .orElseThrow());
    }

    private static void defineTimeFunctions() {
        define("now", 0, _ -> Instant.now());
        define("date", 2, args -> GoValueFormatter.date(args.text(0), args.time(1)));
        define("unixEpoch", 1, args -> Long.toString(args.time(0).getEpochSecond()));
        define("unixEpochMillis", 1, args -> Long.toString(args.time(0).toEpochMilli()));
        define(
                "unixEpochNanos",
                1,
                args -> Long.toString(args.time(0).getEpochSecond() * 1_000_000_000
                        + args.time(0).get(ChronoField.NANO_OF_SECOND)));
        define("unixToTime", 1, args -> {
            long count = Long.parseLong(args.text(0));
            // The digit count selects the unit: days, seconds, milliseconds, microseconds or nanoseconds.
            return switch (args.text(0).length()) {
                case 5 -> Instant.ofEpochSecond(count * 86_400);
                case 10 -> Instant.ofEpochSecond(count);
                case 13 -> Instant.ofEpochMilli(count);
                case 16 -> Instant.ofEpochSecond(count / 1_000_000, count % 1_000_000 * 1000);
                case 19 -> Instant.EPOCH.plusNanos(count);
                default -> throw new IllegalArgumentException("unixToTime takes 5, 10, 13, 16 or 19 digits");
            };
        });
    }

    private static long requireNonZero(long value) {
        if (value == 0) {
            throw new IllegalArgumentException("division by zero");
        }
        return value;
    }
}
