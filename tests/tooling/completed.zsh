# Prints what zsh makes of a line when Tab is pressed: completed.zsh PREFIX LINE
zmodload zsh/zpty
zpty shell zsh -f -i
zpty -w shell "PS1= fpath=($1/share/zsh/site-functions \$fpath) PATH=$1/bin:\$PATH
stty columns 250; autoload -U compinit; compinit -u -D; echo rea''dy"
zpty -r -m shell output '*ready*'
zpty -w -n shell "$2"$'\t'
sleep 1
zpty -w -n shell $'\C-aecho \C-e; echo en\'\'d\n'
zpty -r -m shell output '*end*'
print -r -- "$output" | tr -d '\r' | grep -a '^krc ' | tail -n 1
zpty -d shell
