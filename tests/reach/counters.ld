/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Gives the counters of all functions pages of their own, over which counters.c maps a file. */
SECTIONS
{
	.reach (NOLOAD) : ALIGN(4096)
	{
		reach_begin = .;
		*(.bss.__gcov0.*)
		. = ALIGN(4096);
		reach_end = .;
	}
}
INSERT BEFORE .bss;
reach_note = ADDR(.note.gnu.build-id);
