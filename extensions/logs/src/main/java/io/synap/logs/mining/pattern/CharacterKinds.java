package io.synap.logs.mining.pattern;

/** Classifies word characters with bit flags. Stateless. */
final class CharacterKinds {
    static final int LETTER = 1;
    static final int DIGIT = 2;
    /** A letter or sign that no hexadecimal number has. */
    static final int NOT_HEX = 4;
    /** Joins the parts of a name. */
    static final int NAME_SEPARATOR = 8;

    private static final int[] KINDS = kinds();

    private CharacterKinds() {}

    private static int[] kinds() {
        int[] kinds = new int[128];
        for (char c = 0; c < kinds.length; c++) {
            if (Character.isDigit(c)) {
                kinds[c] = DIGIT;
            } else if (Character.isLetter(c)) {
                kinds[c] = LETTER | (Character.digit(c, 16) < 0 ? NOT_HEX : 0);
            } else if ("./\\@".indexOf(c) >= 0) {
                kinds[c] = NAME_SEPARATOR | NOT_HEX;
            } else if ("_-+$#%*~&!?^`".indexOf(c) >= 0) {
                kinds[c] = NOT_HEX;
            }
        }
        return kinds;
    }

    /** Returns the flags of a word character; 0 for any other character. */
    static int kind(char character) {
        if (character < KINDS.length) {
            return KINDS[character];
        }
        int type = Character.getType(character);
        boolean isAccent = type == Character.NON_SPACING_MARK || type == Character.COMBINING_SPACING_MARK;
        return Character.isLetter(character) || isAccent || type == Character.SURROGATE ? LETTER | NOT_HEX : 0;
    }
}
