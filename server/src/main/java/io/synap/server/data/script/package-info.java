/** Lua scripts and functions: the interpreter, its sandbox and its limits. Commands are executed by a {@link io.synap.server.data.script.ScriptCommandHost}. */
@NullMarked
package io.synap.server.data.script;

import org.jspecify.annotations.NullMarked;
