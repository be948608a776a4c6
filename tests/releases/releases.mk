# The tests of the releases, against today's build: tests/releases/README.md.

ALL_RELEASES := a43ab9e3 6632b9bf c7e29447 414b8e9b c47c2c46 81b824fe 5d67ca49 0cad0dc9 09e06b4e
RELEASES     ?= $(ALL_RELEASES)
SUITES       ?= command c python examples

.PHONY: check-releases
check-releases: all $(PACKAGE)/_lists.abi3.so $(ASSIGN) $(COMPARISONS) ## the releases' own tests: RELEASES=newest ONLY=%/read.sh
	+@TODAY=$(abspath $(BUILD)) SUITES='$(SUITES)' NEWEST_RELEASE=$(lastword $(ALL_RELEASES)) ONLY='$(ONLY)' CC='$(CC)' CXX='$(CXX)' \
	    FLAGS='$(DEPS_CFLAGS) $(CHECK_CFLAGS)' LIBS='$(UNIT_LDFLAGS) $(CHECK_LIBS) $(LIBS)' \
	    scripts/tally check-releases $(patsubst %,"sh tests/releases/run.sh %", \
	        $(patsubst newest,$(lastword $(ALL_RELEASES)),$(RELEASES)))

check-releases: $(if $(filter formats all weekly,$(SUITES)),$(JUDGES)/ReadParquet.class judges $(SPARK)/installed)
check-releases: $(if $(filter s3 all weekly,$(SUITES)),$(S3_SERVERS))
check-releases: $(if $(filter sql all weekly,$(SUITES)),build/sql/installed $(MYSQLD) $(if $(ONLY),,brokers $(BROKERS)/mirror/libs))
check-releases: $(if $(filter brokers all weekly,$(SUITES)),brokers $(S3_SERVERS) $(BROKERS)/streams/classes \
                    $(BROKERS)/mirror/libs $(BROKERS)/$(CLIENT)/classes \
                    $(if $(ONLY),,$(TRANSLATE_NEEDS) $(RESUMED_NEEDS) $(FRAMEWORKS)))
