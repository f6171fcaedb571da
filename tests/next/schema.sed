# SPDX-License-Identifier: GPL-2.0-or-later
# What the next version adds to the schema. Each at the end of its message, for the simulator reads
# the records of both versions through the eyes of this one.
/^message Vm {/,/^}/s/^}/	string next_note = 900;\n}/
/^	repeated NetAddress addresses = 24;/a\	uint64 next_fact = 900;
/^		FeatureRaise feature_raise = 50;/a\		NextThing next_thing = 900;
s/^	enum Priority { MEDIUM = 0; HIGH = 1; LOW = 2; }/	enum Priority { MEDIUM = 0; HIGH = 1; LOW = 2; NEXT = 9; }/
$a\message NextThing { string text = 1; }
