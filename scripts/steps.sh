# shellcheck shell=bash
# .ci/run and chaos.sh source this, and define the function `step NAME`. A step may keep files in $steps_dir.

# run_steps ALL [NAME...]: runs the named steps, or ALL of them, and goes on after a failure. Prints the time and
# CPU of each when it ends, and of all at the end. Exits with 1 if a step failed, and with 2 for an unknown name.
run_steps() {
	local all=$1 name result failed=0
	shift

	for name; do
		if [[ $name == --help || $name == -h ]]; then
			echo "usage: $0 [NAME...] runs some or all of: $all"
			exit 0
		fi

		if [[ $name == *' '* || " $all " != *" $name "* ]]; then
			echo "$0: \"$name\" is not one of: $all" >&2
			exit 2
		fi
	done

	# shellcheck disable=SC2086 # a list of words
	[ $# -gt 0 ] || set -- $all

	steps_dir=$(mktemp -d)
	trap 'rm -rf "$steps_dir"' EXIT
	trap 'exit 130' INT

	# The steps share the gateways that their tests build.
	export GATEWAYTEST_BUILDS=$steps_dir/builds
	mkdir "$GATEWAYTEST_BUILDS"

	# A step ends at its first failure. Bash would ignore its `set -e` in the condition of an `if`.
	set +e
	local TIMEFORMAT='%0R %0U %0S'

	for name; do
		echo "== $name"
		{ time { (set -e && step "$name") 2>&3 3>&-; }; } 3>&2 2>"$steps_dir/time"

		case $? in
		0) result=passed ;;
		*) result=FAILED failed=1 ;;
		esac

		echo "$name $result $(tail -n 1 "$steps_dir/time")" | tee -a "$steps_dir/all" | print_times
	done

	if [ $# -gt 1 ]; then
		echo
		print_times <"$steps_dir/all"
	fi

	exit $failed
}

# print_times formats lines of a name, a result, and real, user and system seconds. Several lines get a total.
print_times() {
	awk 'function row(name, result, real, cpu) {
			printf "== %-18s %-6s %5.1f min %6.1f CPU-min\n", name, result, real / 60, cpu / 60
		}
		{ row($1, $2, $3, $4 + $5); real += $3; cpu += $4 + $5 }
		END { if (NR > 1) row("total", "", real, cpu) }'
}
