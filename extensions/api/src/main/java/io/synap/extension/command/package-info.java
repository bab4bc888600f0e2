/** The commands of extensions: their descriptors, requests and replies, and lists with filters. */
@NullMarked
package io.synap.extension.command;

import org.jspecify.annotations.NullMarked;
