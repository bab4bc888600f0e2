package io.synap.cli.output;

/** Adds colors to text, or leaves it unchanged. Immutable. */
public record AnsiStyle(boolean isColored) {
    public static final AnsiStyle PLAIN = new AnsiStyle(false);
    public static final AnsiStyle COLORED = new AnsiStyle(true);

    private static final String ESCAPE = "\u001b[";

    public String bold(String text) {
        return applyCode("1", text);
    }

    public String faint(String text) {
        return applyCode("2", text);
    }

    public String red(String text) {
        return applyCode("31", text);
    }

    public String green(String text) {
        return applyCode("32", text);
    }

    public String yellow(String text) {
        return applyCode("33", text);
    }

    public String cyan(String text) {
        return applyCode("36", text);
    }

    private String applyCode(String code, String text) {
        return isColored && !text.isEmpty() ? ESCAPE + code + "m" + text + ESCAPE + "0m" : text;
    }
}
