package io.synap.server.data.script;

import io.synap.protocol.resp.RespArguments;

/**
 * Passes the keys and the other arguments of a call to Lua. Confined to the thread of its interpreter.
 *
 * <p>Allocating and collecting KEYS and ARGV would take a large part of a short script's time. The tables of the
 * previous script are therefore reused if they have the right length and that script added nothing to them.
 */
final class LuaArgumentTables {
    /** The number of Lua stack slots that hold the tables. */
    static final int STACK_SLOTS = 2;

    /** Checking a longer table takes more time than creating one. */
    private static final int REUSED_LENGTH_MAX = 8;

    private static final int ABSENT = -1;

    private final LuaStackFrame frame;
    private final int globalsIndex;
    private final Global keys;
    private final Global argv;

    /** The global KEYS or ARGV. Its table is also kept in a fixed stack slot, so that it can be reused. */
    private static final class Global {
        final LuaStringConstant name;
        final int stackIndex;
        int length = ABSENT;

        Global(LuaStringConstant name, int stackIndex) {
            this.name = name;
            this.stackIndex = stackIndex;
        }
    }

    /**
     * @param globalsIndex the stack index of the globals table
     * @param firstStackIndex the stack index for KEYS; ARGV uses the next one
     */
    LuaArgumentTables(LuaStackFrame frame, int globalsIndex, int firstStackIndex) {
        this.frame = frame;
        this.globalsIndex = globalsIndex;
        this.keys = new Global(LuaStringConstant.KEYS, firstStackIndex);
        this.argv = new Global(LuaStringConstant.ARGV, firstStackIndex + 1);
    }

    /** Sets KEYS and ARGV for a script. Their slots must be at the top of the stack. */
    void setGlobals(ScriptInvocation call) {
        int firstValue = ScriptInvocation.FIRST_KEY + call.keyCount();
        set(keys, call.arguments(), ScriptInvocation.FIRST_KEY, firstValue);
        set(argv, call.arguments(), firstValue, call.arguments().count());
    }

    /**
     * Pushes the key and argument tables for a function, and returns 2. They are never reused, because a function can
     * retain them.
     */
    int push(ScriptInvocation call) {
        int firstValue = ScriptInvocation.FIRST_KEY + call.keyCount();
        LuaCApi.pushTable(frame.state, call.keyCount(), 0);
        fill(-2, call.arguments(), ScriptInvocation.FIRST_KEY, firstValue);
        LuaCApi.pushTable(frame.state, call.arguments().count() - firstValue, 0);
        fill(-2, call.arguments(), firstValue, call.arguments().count());
        return 2;
    }

    /** Removes KEYS and ARGV, so that no library sees those of the last script. */
    void clear() {
        clear(keys);
        clear(argv);
    }

    private void clear(Global global) {
        if (global.length != ABSENT) {
            frame.pushNil();
            replace(global, ABSENT);
        }
    }

    private void set(Global global, RespArguments arguments, int from, int to) {
        int length = to - from;
        if (length != global.length || length > REUSED_LENGTH_MAX || !isPlainList(global.stackIndex, length)) {
            LuaCApi.setTop(frame.state, argv.stackIndex);
            LuaCApi.pushTable(frame.state, length, 0);
            replace(global, length);
        }
        fill(global.stackIndex, arguments, from, to);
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

    /** Pops the top of the stack, and stores it both in the global variable and in its stack slot. */
    private void replace(Global global, int length) {
        LuaCApi.replace(frame.state, global.stackIndex);
        frame.push(global.name);
        LuaCApi.pushValue(frame.state, global.stackIndex);
        LuaCApi.rawSet(frame.state, globalsIndex);
        global.length = length;
    }

    private void fill(int table, RespArguments arguments, int from, int to) {
        for (int i = from; i < to; i++) {
            frame.checkNotStopped();
            frame.push(arguments.address(i), arguments.length(i));
            LuaCApi.rawSetAt(frame.state, table, i - from + 1);
        }
    }
}
