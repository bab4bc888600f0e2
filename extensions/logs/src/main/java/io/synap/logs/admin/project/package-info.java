/** The commands on projects: their settings, their deletion and their statistics. */
@NullMarked
package io.synap.logs.admin.project;

import org.jspecify.annotations.NullMarked;
