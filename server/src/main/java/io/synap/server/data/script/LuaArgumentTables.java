package io.synap.server.data.script;

import io.synap.protocol.resp.RespArguments;

/**
 * Passes the keys and the other arguments of a call to Lua. Confined to the thread of its interpreter.
 *
 * <p>Creating and collecting KEYS and ARGV would take a large part of the time of a short script. So the tables of the last script are
 * filled again if they have the right length, and if that script has left nothing else in them.
 */
final class LuaArgumentTables {
    /** The number of places on the stack in which the tables are kept. */
    static final int PLACES = 2;

    /** Checking a longer table takes more time than creating one. */
    private static final int REUSED_LENGTH_MAX = 8;

    private static final int ABSENT = -1;

    private final LuaStackFrame frame;
    private final int globals;
    private final Global keys;
    private final Global values;

    private static final class Global {
        final LuaStringConstant name;
        final int place;
        int length = ABSENT;

        Global(LuaStringConstant name, int place) {
            this.name = name;
            this.place = place;
        }
    }

    /** The numbers are places on the stack. */
    LuaArgumentTables(LuaStackFrame frame, int globals, int firstPlace) {
        this.frame = frame;
        this.globals = globals;
        this.keys = new Global(LuaStringConstant.KEYS, firstPlace);
        this.values = new Global(LuaStringConstant.ARGV, firstPlace + 1);
    }

    /** Sets KEYS and ARGV for a script. The stack must have nothing above their places. */
    void setGlobals(ScriptInvocation call) {
        int firstValue = ScriptInvocation.FIRST_KEY + call.keys();
        set(keys, call.arguments(), ScriptInvocation.FIRST_KEY, firstValue);
        set(values, call.arguments(), firstValue, call.arguments().count());
    }

    /** Pushes the two arguments of a function, which can keep them, and returns their number. */
    int push(ScriptInvocation call) {
        int firstValue = ScriptInvocation.FIRST_KEY + call.keys();
        LuaCApi.pushTable(frame.state, call.keys(), 0);
        fill(-2, call.arguments(), ScriptInvocation.FIRST_KEY, firstValue);
        LuaCApi.pushTable(frame.state, call.arguments().count() - firstValue, 0);
        fill(-2, call.arguments(), firstValue, call.arguments().count());
        return 2;
    }

    /** Removes KEYS and ARGV, so that no library sees those of the last script. */
    void forget() {
        forget(keys);
        forget(values);
    }

    private void forget(Global global) {
        if (global.length != ABSENT) {
            frame.pushNil();
            replace(global, ABSENT);
        }
    }

    private void set(Global global, RespArguments arguments, int from, int to) {
        int length = to - from;
        if (length != global.length || length > REUSED_LENGTH_MAX || !isPlainList(global.place, length)) {
            LuaCApi.setTop(frame.state, values.place);
            LuaCApi.pushTable(frame.state, length, 0);
            replace(global, length);
        }
        fill(global.place, arguments, from, to);
    }

    /** Whether a table has no metatable, and its keys are exactly 1 to this length, in that order. Can leave values on the stack. */
    private boolean isPlainList(int table, int length) {
        if (LuaCApi.pushMetatable(frame.state, table) != 0) {
            return false;
        }
        frame.pushNil();
        for (int i = 1; i <= length; i++) {
            if (!frame.next(table) || frame.type(-2) != LuaCApi.NUMBER || frame.number(-2) != i) {
                return false;
            }
            frame.pop(1);
        }
        return !frame.next(table);
    }

    /** Takes the value from the stack. */
    private void replace(Global global, int length) {
        LuaCApi.replace(frame.state, global.place);
        frame.push(global.name);
        LuaCApi.pushValue(frame.state, global.place);
        LuaCApi.set(frame.state, globals);
        global.length = length;
    }

    private void fill(int table, RespArguments arguments, int from, int to) {
        for (int i = from; i < to; i++) {
            frame.check();
            frame.push(arguments.address(i), arguments.length(i));
            LuaCApi.setAt(frame.state, table, i - from + 1);
        }
    }
}
