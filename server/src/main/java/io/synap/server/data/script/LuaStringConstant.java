package io.synap.server.data.script;

/** Strings that Java passes to Lua often. */
enum LuaStringConstant {
    ERR("err"),
    OK("ok"),
    DOUBLE("double"),
    BIG_NUMBER("big_number"),
    VERBATIM("verbatim_string"),
    FORMAT("format"),
    STRING("string"),
    MAP("map"),
    SET("set"),
    KEYS("KEYS"),
    ARGV("ARGV");

    final long address;
    final int length;

    LuaStringConstant(String text) {
        address = NativeLuaLoader.constant(text);
        length = text.length();
    }
}
