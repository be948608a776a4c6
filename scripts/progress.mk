# How many jobs make runs, and what it prints meanwhile.

# make uses all processors, unless it gets -j or is run by another make.  Goals that must not overlap
# with others, as in "make clean all", keep their order.
ORDERED_GOALS := $(and $(word 2,$(MAKECMDGOALS)),$(filter clean format docs %install bench% check-%,$(MAKECMDGOALS)))
GIVEN_JOBS    := $(filter -j% --jobs%,$(MAKEFLAGS) $(shell echo "$$MAKEFLAGS"))
ifeq ($(MAKELEVEL)$(ORDERED_GOALS)$(GIVEN_JOBS),0)
MAKEFLAGS += -j$(shell nproc 2>/dev/null || getconf _NPROCESSORS_ONLN 2>/dev/null || echo 1)
endif

# $(PROGRESS) in a recipe prints a line for the first source of each folder, such as
# "compiling kafka/ (4 of 13)".  The folders of the product are counted, in the order of the build.
STEPS      := $(if $(filter-out core,$(or $(MAKECMDGOALS),all)),cmd $(sort $(LAYERS)),$(sort $(CORE)))
folder_of   = $(if $(filter tools tests,$(word 1,$1)),$(word 1,$1)/$(word 2,$1),$(word 1,$1))
steps_up_to = $(if $(filter $1,$2),step $(call steps_up_to,$1,$(wordlist 2,$(words $2),$2)))
position_of = $(if $(filter $1,$(STEPS)), ($(words $(call steps_up_to,$1,$(STEPS))) of $(words $(STEPS))))
announce    = $(if $(ANNOUNCED_$1),,$(eval ANNOUNCED_$1 := yes)echo "  compiling $1/$(call position_of,$1)")
PROGRESS    = $(call announce,$(call folder_of,$(subst /, ,$<)))
