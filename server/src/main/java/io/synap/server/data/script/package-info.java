/**
 * Lua scripts and functions: their RESP handlers, the interpreter, its sandbox and its limits. Reading order:
 * {@code RespScriptCommands}, {@code ScriptRunner}, {@code LuaInterpreter}, and {@code ScriptCommandExecutor}, which
 * executes the commands that a script calls.
 */
@NullMarked
package io.synap.server.data.script;

import org.jspecify.annotations.NullMarked;
