import org.pitest.mutationtest.engine.MutationDetails;

/**
 * Lines to mutate, including the first and the last.
 *
 * @param source the absolute path of a Java source
 */
record LineRange(String source, int first, int last) {
    /** Parses {@code FIRST LAST SOURCE}. */
    static LineRange parse(String line) {
        String[] fields = line.split(" ", 3);
        return new LineRange(fields[2], Integer.parseInt(fields[0]), Integer.parseInt(fields[1]));
    }

    static String className(String source) {
        return source.replaceAll(".*/src/(main|test)/java/|\\.java$", "").replace('/', '.');
    }

    boolean contains(MutationDetails mutant) {
        String outerClass = mutant.getClassName().asInternalName().split("\\$", 2)[0];
        return first <= mutant.getLineNumber()
                && mutant.getLineNumber() <= last
                && source.endsWith("/" + outerClass + ".java");
    }
}
