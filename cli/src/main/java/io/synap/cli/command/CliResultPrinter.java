package io.synap.cli.command;

import io.synap.cli.output.CliOutput;
import io.synap.cli.output.TableColumns;
import io.synap.client.wire.Value;
import io.synap.protocol.text.Plural;
import java.util.function.Function;
import java.util.function.LongFunction;
import java.util.function.Predicate;

/** Prints the result of a request, and returns one of {@link ExitCodes}. */
@FunctionalInterface
public interface CliResultPrinter {
    int print(CliInvocation run, Value result);

    /**
     * Returns a printer with the same output, whose exit code is {@link ExitCodes#NEGATIVE} unless the condition holds.
     */
    default CliResultPrinter okIf(Predicate<Value> condition) {
        return (run, result) -> {
            int exitCode = print(run, result);
            return condition.test(result) ? exitCode : ExitCodes.NEGATIVE;
        };
    }

    /** Prints the whole result. */
    static CliResultPrinter result() {
        return (run, result) -> {
            run.output().result(result);
            return ExitCodes.OK;
        };
    }

    /** Prints bytes unchanged. */
    static int raw(CliInvocation run, byte[] bytes) {
        run.output().raw(bytes);
        run.output().flush();
        return ExitCodes.OK;
    }

    /** Prints one field of the result. */
    static CliResultPrinter field(String name) {
        return (run, result) -> result().print(run, result.get(name));
    }

    /** Prints a field that holds several objects. */
    static CliResultPrinter rows(String field, TableColumns columns) {
        return (run, result) -> {
            columns.print(run.output(), result.get(field).elements());
            return ExitCodes.OK;
        };
    }

    /** Prints one numeric field in table format, or the whole result in JSON format. */
    static CliResultPrinter number(String field) {
        return (run, result) -> {
            run.output().printMember(result, field);
            return ExitCodes.OK;
        };
    }

    /** Prints a confirmation message in table format, or the whole result in JSON format. */
    static CliResultPrinter done(Function<Value, String> text) {
        return (run, result) -> {
            run.output().done(result, text.apply(result));
            return ExitCodes.OK;
        };
    }

    static CliResultPrinter done(String text) {
        return done(_ -> text);
    }

    /** Prints a count as a sentence, such as {@code Removed 3 messages}. */
    static CliResultPrinter count(String field, String verb, String noun) {
        return done(result -> verb + " " + Plural.of(result.get(field).integer(), noun));
    }

    /**
     * Prints how many items were changed, or a result for each if some were refused: {@code {results, done, refused}}.
     */
    static CliResultPrinter batch(String text) {
        return batch(count -> count + " " + text);
    }

    static CliResultPrinter batch(LongFunction<String> summary) {
        return (run, result) -> {
            CliOutput output = run.output();
            if (result.get("refused").integer() == 0) {
                output.done(result, summary.apply(result.get("done").integer()));
                return ExitCodes.OK;
            }
            output.result(result.get("results"));
            return ExitCodes.REJECTED;
        };
    }
}
