package io.synap.protocol.resp;

/** The arguments of a Redis command in any encoding, as far as the positions of its keys depend on them. */
public interface RespWords {
    /** The number of arguments, the command's name included. */
    int count();

    /** Whether an argument is this word, ignoring case; the word must be in upper case. */
    boolean is(int index, String upperCaseWord);

    /** Returns an argument as an integer; 0 if it is none. */
    long integerOrZero(int index);
}
