/** The CLI's RESP connection, and the commands that are only available over RESP. */
@NullMarked
package io.synap.cli.resp;

import org.jspecify.annotations.NullMarked;
