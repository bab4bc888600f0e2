package io.synap.protocol.table;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Queue;

/**
 * A named command that is executed as commands of the Redis protocol. Immutable.
 *
 * @param steps the arguments of each of these commands
 */
public record RespCommandMapping(String name, List<List<Part>> steps, List<Result> results) {
    /** Some arguments. */
    public sealed interface Part {}

    /** An argument as it stands. */
    public record Word(String text) implements Part {}

    /** The number of elements in a field. */
    public record Length(String field) implements Part {}

    /** Arguments that are left out unless one of their fields is given, other than a key. */
    public record Group(List<Part> parts) implements Part {}

    /**
     * A field of the payload.
     *
     * @param names its name, and others under which it is accepted
     * @param words what a {@link FieldType#WORD} can be
     * @param otherwise its default; empty for none
     * @param required whether every payload has it
     */
    public record Field(List<String> names, FieldType type, List<String> words, String otherwise, boolean required)
            implements Part {
        public String name() {
            return names.getFirst();
        }
    }

    /** @param element the index of the reply's element that it shows; -1 for the whole reply */
    public record Result(String name, RespReplyConversion form, int element) {}

    /** The name of its first command in the Redis protocol. */
    public String redisName() {
        return ((Word) steps.getFirst().getFirst()).text();
    }

    /** The fields of its payload, in the order of the arguments. */
    public List<Field> fields() {
        Map<String, Field> fields = new LinkedHashMap<>();
        steps.forEach(step -> collect(step, fields));
        return List.copyOf(fields.values());
    }

    private static void collect(List<Part> parts, Map<String, Field> fields) {
        for (Part part : parts) {
            if (part instanceof Field field) {
                fields.putIfAbsent(field.name(), field);
            } else if (part instanceof Group group) {
                collect(group.parts(), fields);
            }
        }
    }

    /** Reads rows as {@link RespCommandMappings} describes them. */
    static List<RespCommandMapping> parse(String table) {
        List<RespCommandMapping> rows = new ArrayList<>();
        for (String line : split(table, "\n")) {
            List<String> columns = split(line, "\\|");
            List<List<Part>> steps = new ArrayList<>();
            for (String step : split(columns.get(1), ";")) {
                steps.add(parts(new ArrayDeque<>(split(step.replace("[", "[ ").replace("]", " ]"), " ")), true));
            }
            List<Result> results = results(columns.get(2));
            for (String name : split(columns.getFirst(), " ")) {
                rows.add(new RespCommandMapping(name, List.copyOf(steps), results));
            }
        }
        return List.copyOf(rows);
    }

    /** Reads the fields of a result. */
    public static List<Result> results(String text) {
        List<Result> results = new ArrayList<>();
        for (String each : split(text, " ")) {
            String[] named = each.split(":", 2);
            String[] form = (named.length == 1 ? "given" : named[1]).split("@", 2);
            int element = form.length == 1 ? -1 : Integer.parseInt(form[1]);
            results.add(new Result(named[0], RespReplyConversion.valueOf(form[0].toUpperCase(Locale.ROOT)), element));
        }
        return List.copyOf(results);
    }

    private static List<Part> parts(Queue<String> words, boolean required) {
        List<Part> parts = new ArrayList<>();
        for (String word = words.poll(); word != null && !word.equals("]"); word = words.poll()) {
            if (word.equals("[")) {
                parts.add(new Group(parts(words, false)));
            } else if (word.startsWith("#")) {
                parts.add(new Length(word.substring(1)));
            } else {
                parts.add(Character.isLowerCase(word.charAt(0)) ? field(word, required) : new Word(word));
            }
        }
        return List.copyOf(parts);
    }

    private static Field field(String text, boolean required) {
        String[] defaulted = text.split("=", 2);
        String[] chosen = defaulted[0].replace(")", "").split("\\(", 2);
        String[] typed = chosen[0].split(":", 2);
        List<String> names = split(typed[0], "/");
        List<String> words = chosen.length == 1 ? List.of() : split(chosen[1], ",");
        FieldType type = FieldType.WORD;
        if (words.isEmpty()) {
            type = typed.length == 1
                    ? FieldType.usualOf(names.getFirst())
                    : FieldType.valueOf(typed[1].toUpperCase(Locale.ROOT));
        }
        String otherwise = defaulted.length == 1 ? "" : defaulted[1];
        return new Field(names, type, words, otherwise, required && otherwise.isEmpty() && type != FieldType.FLAG);
    }

    private static List<String> split(String text, String separator) {
        return List.of(text.strip().split(separator, -1));
    }
}
