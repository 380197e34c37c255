echo static >site/page.txt
