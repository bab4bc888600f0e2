package io.synap.server.data.script;

import io.synap.protocol.resp.DoubleTextCodec;

/**
 * Converts the result of a script to a RESP reply, by the rules of Redis. The parameters {@code index} and
 * {@code table} are Lua stack indexes, so {@code table + 1} is the value pushed above the table. Confined to the thread
 * of its interpreter.
 */
final class ScriptResultWriter {
    private final LuaStackFrame frame;
    private boolean resp3;
    private boolean scriptUsesResp3;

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
        scriptUsesResp3 = scriptResp3;
        writeValue(out, frame.top(), 0);
    }

    static void writeLine(ScriptOutputBuffer out, char type, String text) {
        out.put(type).put(text.replace('\r', ' ').replace('\n', ' ')).endLine();
    }

    private void writeValue(ScriptOutputBuffer out, int index, int depth) {
        int type = frame.type(index);
        if (type == LuaCApi.STRING) {
            long text = frame.bytes(index);
            out.putHeader('$', frame.length()).put(text, frame.length()).endLine();
        } else if (type == LuaCApi.NUMBER) {
            double number = frame.number(index);
            // The fraction is dropped. NaN and numbers outside the range of a long become Long.MIN_VALUE, like the C
            // cast on x86.
            out.putHeader(':', Math.abs(number) < 0x1p63 ? (long) number : Long.MIN_VALUE);
        } else if (type == LuaCApi.TABLE) {
            frame.checkNotStopped();
            if (depth >= LuaStackFrame.DEPTH_MAX || LuaCApi.checkStack(frame.state, 8) == 0) {
                writeLine(out, '-', "ERR reached lua stack limit");
            } else if (!writeTypedTable(out, index, depth)) {
                writeArray(out, index, depth);
            }
            LuaCApi.setTop(frame.state, index);
        } else if (type == LuaCApi.BOOLEAN && scriptUsesResp3 && resp3) {
            out.put(frame.isTrue(index) ? "#t\r\n" : "#f\r\n");
        } else if (type == LuaCApi.BOOLEAN && (scriptUsesResp3 || frame.isTrue(index))) {
            out.putHeader(':', frame.isTrue(index) ? 1 : 0);
        } else {
            out.put(resp3 ? "_\r\n" : "$-1\r\n");
        }
    }

    /**
     * Writes a table whose field names a RESP type, such as {@code err} or {@code map}. Returns false if there is no
     * such field.
     */
    private boolean writeTypedTable(ScriptOutputBuffer out, int table, int depth) {
        if (hasField(table, LuaStringConstant.ERR, LuaCApi.STRING)) {
            writeLine(out, '-', frame.text(-1));
        } else if (hasField(table, LuaStringConstant.OK, LuaCApi.STRING)) {
            writeLine(out, '+', frame.text(-1));
        } else if (hasField(table, LuaStringConstant.DOUBLE, LuaCApi.NUMBER)) {
            writeNumber(out, ',', Double.isNaN(frame.number(-1)) ? "nan" : DoubleTextCodec.format(frame.number(-1)));
        } else if (hasField(table, LuaStringConstant.BIG_NUMBER, LuaCApi.STRING)) {
            writeNumber(out, '(', frame.text(-1));
        } else if (hasField(table, LuaStringConstant.VERBATIM, LuaCApi.TABLE)
                && hasField(table + 1, LuaStringConstant.FORMAT, LuaCApi.STRING)
                && frame.field(table + 1, LuaStringConstant.STRING) == LuaCApi.STRING) {
            // The format of a RESP3 verbatim string has exactly three characters.
            String format = resp3 ? (frame.text(-2) + "   ").substring(0, 3) + ":" : "";
            long text = frame.bytes(-1);
            out.putHeader(resp3 ? '=' : '$', (long) format.length() + frame.length())
                    .put(format)
                    .put(text, frame.length())
                    .endLine();
        } else if (hasField(table, LuaStringConstant.MAP, LuaCApi.TABLE)) {
            writeEntries(out, table + 1, /* isMap= */ true, depth);
        } else if (hasField(table, LuaStringConstant.SET, LuaCApi.TABLE)) {
            writeEntries(out, table + 1, /* isMap= */ false, depth);
        } else {
            return false;
        }
        return true;
    }

    /** Whether the table has a field of this type. Leaves the field's value directly above the table on the stack. */
    private boolean hasField(int table, LuaStringConstant key, int type) {
        LuaCApi.setTop(frame.state, table);
        return frame.field(table, key) == type;
    }

    private void writeNumber(ScriptOutputBuffer out, char type, String text) {
        if (resp3) {
            writeLine(out, type, text);
        } else {
            out.putHeader('$', text.length())
                    .put(text.replace('\r', ' ').replace('\n', ' '))
                    .endLine();
        }
    }

    private void writeEntries(ScriptOutputBuffer out, int table, boolean isMap, int depth) {
        // Called only to compute frame.entryCount().
        var _ = frame.maxArrayIndex(table);
        out.putHeader(
                resp3 ? (isMap ? '%' : '~') : '*', isMap && !resp3 ? 2L * frame.entryCount() : frame.entryCount());
        for (frame.pushNil(); frame.next(table); LuaCApi.setTop(frame.state, table + 1)) {
            // The key is at table + 1 and the value at table + 2. Writing pops everything above its operand, so the key
            // is copied to the top.
            LuaCApi.pushValue(frame.state, table + 1);
            writeValue(out, table + 3, depth + 1);
            if (isMap) {
                writeValue(out, table + 2, depth + 1);
            }
        }
    }

    private void writeArray(ScriptOutputBuffer out, int table, int depth) {
        int count = 0;
        while (pushElement(table, count + 1) != LuaCApi.NIL) {
            count++;
        }
        out.putHeader('*', count);
        for (int i = 1; i <= count; i++) {
            pushElement(table, i);
            writeValue(out, table + 1, depth + 1);
        }
    }

    /** Pushes an array element directly above the table, and returns its Lua type. */
    private int pushElement(int table, int position) {
        LuaCApi.setTop(frame.state, table);
        LuaCApi.rawGetAt(frame.state, table, position);
        return frame.type(-1);
    }
}
