/** Lua scripts and functions: the interpreter, its sandbox and its limits. Commands are executed by a {@link io.synap.server.script.ScriptCommandHost}. */
@NullMarked
package io.synap.server.script;

import org.jspecify.annotations.NullMarked;
