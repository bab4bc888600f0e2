package io.synap.server.data.script;

import io.synap.protocol.resp.DoubleTextCodec;

/** Converts the result of a script to a reply of the Redis protocol. Confined to the thread of its interpreter. */
final class ScriptResultWriter {
    private final LuaStackFrame frame;
    private boolean resp3;
    private boolean hasBooleans;

    ScriptResultWriter(LuaStackFrame frame) {
        this.frame = frame;
    }

    /**
     * Converts the value on top of the stack.
     *
     * @param scriptResp3 whether the script has selected RESP3, in which false is not null
     */
    void write(ScriptOutputBuffer out, boolean clientResp3, boolean scriptResp3) {
        resp3 = clientResp3;
        hasBooleans = scriptResp3;
        value(out, frame.top(), 0);
    }

    static void line(ScriptOutputBuffer out, char type, String text) {
        out.put(type).put(text.replace('\r', ' ').replace('\n', ' ')).endLine();
    }

    private void value(ScriptOutputBuffer out, int index, int depth) {
        int type = frame.type(index);
        if (type == LuaCApi.STRING) {
            long text = frame.bytes(index);
            out.header('$', frame.length()).put(text, frame.length()).endLine();
        } else if (type == LuaCApi.NUMBER) {
            double number = frame.number(index);
            out.header(':', Math.abs(number) < 0x1p63 ? (long) number : Long.MIN_VALUE);
        } else if (type == LuaCApi.TABLE) {
            frame.check();
            if (depth >= LuaStackFrame.DEPTH_MAX || LuaCApi.reserve(frame.state, 8) == 0) {
                line(out, '-', "ERR reached lua stack limit");
            } else if (!special(out, index, depth)) {
                array(out, index, depth);
            }
            LuaCApi.setTop(frame.state, index);
        } else if (type == LuaCApi.BOOLEAN && hasBooleans && resp3) {
            out.put(frame.isTrue(index) ? "#t\r\n" : "#f\r\n");
        } else if (type == LuaCApi.BOOLEAN && (hasBooleans || frame.isTrue(index))) {
            out.header(':', frame.isTrue(index) ? 1 : 0);
        } else {
            out.put(resp3 ? "_\r\n" : "$-1\r\n");
        }
    }

    /** Converts a table with a field that names a type; false if it has none. */
    private boolean special(ScriptOutputBuffer out, int table, int depth) {
        if (has(table, LuaStringConstant.ERR, LuaCApi.STRING)) {
            line(out, '-', frame.text(-1));
        } else if (has(table, LuaStringConstant.OK, LuaCApi.STRING)) {
            line(out, '+', frame.text(-1));
        } else if (has(table, LuaStringConstant.DOUBLE, LuaCApi.NUMBER)) {
            number(out, ',', Double.isNaN(frame.number(-1)) ? "nan" : DoubleTextCodec.of(frame.number(-1)));
        } else if (has(table, LuaStringConstant.BIG_NUMBER, LuaCApi.STRING)) {
            number(out, '(', frame.text(-1));
        } else if (has(table, LuaStringConstant.VERBATIM, LuaCApi.TABLE)
                && has(table + 1, LuaStringConstant.FORMAT, LuaCApi.STRING)
                && frame.field(table + 1, LuaStringConstant.STRING) == LuaCApi.STRING) {
            String format = resp3 ? (frame.text(-2) + "   ").substring(0, 3) + ":" : "";
            long text = frame.bytes(-1);
            out.header(resp3 ? '=' : '$', (long) format.length() + frame.length())
                    .put(format)
                    .put(text, frame.length())
                    .endLine();
        } else if (has(table, LuaStringConstant.MAP, LuaCApi.TABLE)) {
            entries(out, table + 1, true, depth);
        } else if (has(table, LuaStringConstant.SET, LuaCApi.TABLE)) {
            entries(out, table + 1, false, depth);
        } else {
            return false;
        }
        return true;
    }

    /** Leaves the field directly above the table. */
    private boolean has(int table, LuaStringConstant key, int type) {
        LuaCApi.setTop(frame.state, table);
        return frame.field(table, key) == type;
    }

    private void number(ScriptOutputBuffer out, char type, String text) {
        if (resp3) {
            line(out, type, text);
        } else {
            out.header('$', text.length())
                    .put(text.replace('\r', ' ').replace('\n', ' '))
                    .endLine();
        }
    }

    private void entries(ScriptOutputBuffer out, int table, boolean isMap, int depth) {
        var _ = frame.lastPosition(table);
        out.header(resp3 ? (isMap ? '%' : '~') : '*', isMap && !resp3 ? 2L * frame.entries() : frame.entries());
        for (frame.pushNil(); frame.next(table); LuaCApi.setTop(frame.state, table + 1)) {
            LuaCApi.pushValue(frame.state, table + 1);
            value(out, table + 3, depth + 1);
            if (isMap) {
                value(out, table + 2, depth + 1);
            }
        }
    }

    private void array(ScriptOutputBuffer out, int table, int depth) {
        int count = 0;
        while (pushElement(table, count + 1) != LuaCApi.NIL) {
            count++;
        }
        out.header('*', count);
        for (int i = 1; i <= count; i++) {
            pushElement(table, i);
            value(out, table + 1, depth + 1);
        }
    }

    private int pushElement(int table, int position) {
        LuaCApi.setTop(frame.state, table);
        LuaCApi.getAt(frame.state, table, position);
        return frame.type(-1);
    }
}
